//! Texts for the charter, the council and the governance pages.

use dela_catalogue::language::{Words, words};
pub(crate) use dela_core::reports::notices::{ADMIT, REVOKE, SUSPEND};

// The public page

pub(crate) const TITLE: Words = words("Stadga och råd", "Charter and council");
pub(crate) const LEDE: Words = words(
    "Nätverket har en stadga. Stadgan utser ett råd, och rådet röstar om vem som får vara med. \
     Varje organisations webbplats räknar rösterna själv.",
    "The federation has a charter. The charter appoints a council, which votes on who can take \
     part. Each agency's server counts the votes independently.",
);
pub(crate) const OPEN: Words = words(
    "Det här nätverket är öppet. Det har ingen stadga och inget råd: alla organisationer kan \
     vara med, och ingen har kontrollerat vilka de är.",
    "This is an open federation, with no charter or council. Any agency can take part, and nobody \
     has checked their identity.",
);
pub(crate) const UNKNOWN: Words = words(
    "Stadgan har inte kommit hit än. Webbplatsen har inte nått någon medlem som har den.",
    "This site has not received the charter yet, because it has not reached a server that holds \
     it.",
);
pub(crate) const NOT_FOUNDED: Words = words(
    "Nätverket är inte bildat än. Alla grundare måste först skriva under stadgan.",
    "The federation has not been founded yet. All founders must sign the charter first.",
);
pub(crate) const RIVALS: Words = words(
    "Medlemmar i rådet har röstat för två stadgar samtidigt. Varje webbplats håller sig till \
     den som den såg först. Fråga de andra i rådet vad som har hänt.",
    "Council members have voted for two charters at the same time. Each server uses the one it \
     received first. Ask the other council members what happened.",
);
pub(crate) const CHARTER: Words = words("Stadgan", "The charter");
pub(crate) const PURPOSE: Words = words("Syfte", "Purpose");
pub(crate) const REVIEW: Words = words("Ses över senast", "Review due by");
pub(crate) const ADMITS: Words = words("Krävs för att anta medlemmar", "Needed to admit members");
pub(crate) const REVOKES: Words =
    words("Krävs för att stänga av eller utesluta", "Needed to suspend or expel");
pub(crate) const AMENDS: Words =
    words("Krävs för att ändra stadgan", "Needed to change the charter");
pub(crate) const OF_ONE_SEAT: Words = words("plats", "seat");
pub(crate) const OF_SEATS: Words = words("platser", "seats");
pub(crate) const READERS: Words = words("Får läsa", "Who can read");
pub(crate) const ANYBODY: Words = words("alla", "everyone");
pub(crate) const MEMBERS_ONLY: Words = words("bara medlemmar", "members only");
pub(crate) const RECORDS: Words =
    words("Högsta antal poster per medlem", "Maximum records per member");
pub(crate) const COUNCIL: Words = words("Rådet", "The council");
pub(crate) const SIGNED: Words = words("har skrivit under", "has signed");
pub(crate) const NOT_SIGNED: Words = words("har inte skrivit under", "has not signed");
pub(crate) const MEMBERS: Words = words("Medlemmar", "Members");
pub(crate) const IS: Words = words("Roll", "Role");
pub(crate) const UNSOUND: Words = words("är inte giltigt", "is not valid");
pub(crate) const DOMAIN_HOLDS: Words = words("bekräftad", "confirmed");
pub(crate) const DOMAIN_FAILS: Words = words("inte bekräftad", "not confirmed");
pub(crate) const MEMBER: Words = words("medlem", "member");
pub(crate) const SUSPENDED: Words = words("avstängd", "suspended");
pub(crate) const REVOKED: Words = words("utesluten", "expelled");
pub(crate) const RESIGNED: Words = words("utträdde", "left on");
pub(crate) const SEAT: Words = words("plats i rådet", "seat on the council");
pub(crate) const APPLICANTS: Words = words("Ansöker om medlemskap", "Applications for membership");
pub(crate) const MOTIONS: Words = words("Förslag att rösta om", "Proposals to vote on");
pub(crate) const NO_MOTIONS: Words =
    words("Inga förslag väntar på röster.", "No proposals are waiting for votes.");
pub(crate) const DECIDED: Words = words("Beslut", "Decisions");
pub(crate) const PASSED: Words = words("antaget", "passed");
pub(crate) const REFUSED: Words = words("avslaget", "rejected");
pub(crate) const WAITS: Words = words("väntar på röster", "waiting for votes");
pub(crate) const FOR: Words = words("För", "For");
pub(crate) const AGAINST: Words = words("Emot", "Against");
pub(crate) const NEEDED: Words = words("behövs", "needed");
pub(crate) const VOTES_MISSING: Words = words("Röster som saknas", "Votes still needed");
pub(crate) const CAN_VOTE: Words = words("Har inte röstat än", "Yet to vote");
pub(crate) const NEXT_COUNCIL: Words = words("För, i det nya rådet", "For, on the new council");
pub(crate) const INVITE: Words = words("Bjud in", "Invite");
pub(crate) const INVITE_TEXT: Words = words(
    "Skicka inbjudan till en organisation som har en egen Dela-webbplats. De loggar in där, \
     väljer Nätverket och klistrar in den under Gå med i ett annat nätverk. Inbjudan är inte \
     hemlig, och det är rådet som avgör vem som blir medlem.",
    "Send the invitation to an agency that has its own Dela site. They sign in there, open The \
     federation and paste it under Join another federation. The invitation is not secret, and the \
     council decides who becomes a member.",
);
pub(crate) const QR_CODE: Words = words("QR-kod med inbjudan", "QR code for the invitation");
pub(crate) const FOLLOW: Words =
    words("Följ det som väntar (Atom)", "Follow pending decisions (Atom)");
pub(crate) const AS_JSON: Words = words("Allt som JSON", "This page as JSON");
pub(crate) const GOVERN_LINK: Words = words("Rösta eller föreslå", "Vote or propose");

// The governance page

pub(crate) const HAS_SEAT: Words = words(
    "Ni har en plats i rådet. En röst för ett förslag går inte att ta tillbaka.",
    "Your agency has a seat on the council. You cannot withdraw a vote in favour of a proposal.",
);
pub(crate) const IS_MEMBER: Words = words(
    "Ni är medlemmar, och det ni publicerar visas i hela nätverket. Ni har ingen plats i rådet \
     och röstar därför inte.",
    "Your agency is a member, and your datasets appear throughout the federation. You have no \
     seat on the council, so you do not vote.",
);
pub(crate) const IS_STRANGER: Words = words(
    "Ni är inte medlemmar just nu. Det ni publicerar visas bara på er egen webbplats tills rådet \
     har antagit er.",
    "Your agency is not a member at the moment. Anything you publish appears only on your own \
     site until the council admits you.",
);
pub(crate) const HAS_LEFT: Words = words(
    "Ni har lämnat nätverket, och det ni publicerar visas bara här. Om ni vill komma tillbaka \
     behöver rådet ett nytt organisationskort från den som sköter er webbplats.",
    "Your agency has left the federation. Anything you publish appears only here. To return, ask \
     whoever runs your server to send the council a new agency card.",
);
pub(crate) const DONE: Words = words("Klart.", "Done.");
pub(crate) const VOTE_FOR: Words = words("Rösta för", "Vote for");
pub(crate) const VOTE_AGAINST: Words = words("Rösta emot", "Vote against");
pub(crate) const SIGN: Words = words("Skriv under stadgan", "Sign the charter");
pub(crate) const REASON: Words = words("Offentligt uttalande", "Public statement");
pub(crate) const REASON_IS_PUBLIC: Words = words(
    "Alla kan läsa det, på alla medlemmars webbplatser och redan före omröstningen. Det går inte att \
     ta tillbaka, så skriv inget om enskilda personer.",
    "Anyone can read it, at every member's site and even before the vote. It cannot be taken back, so \
     write nothing about individuals.",
);
pub(crate) const CHECK_DOMAIN: Words = words("Kontrollera domänen", "Check the domain");
pub(crate) const ASK_FIRST: Words = words(
    "Kontakta dem först på ett sätt du litar på, och kontrollera att det verkligen är de.",
    "Before you vote, contact the agency through a channel you trust and check that the \
     application is theirs.",
);
pub(crate) const MOVE: Words = words("Föreslå", "Propose");
pub(crate) const ABOUT_MEMBER: Words = words("Lägg förslag om", "Make a proposal about");
pub(crate) const CHOOSE_DISPOSITION: Words = words(
    "Vad ska hända med det medlemmen har publicerat?",
    "What should happen to the member's published records?",
);
pub(crate) const KEEP: Words = words("Det finns kvar som det är nu", "Keep them as they are");
pub(crate) const HIDE: Words =
    words("Det döljs, men tas inte bort", "Hide them, but do not delete them");
pub(crate) const PURGE: Words =
    words("Det tas bort hos alla medlemmar", "Delete them at all members");
pub(crate) const MOST_RECORDS: Words = words("Högsta antal poster", "Maximum number of records");
pub(crate) const AMEND_HEAD: Words = words("Ändra stadgan", "Change the charter");
pub(crate) const AMEND_TEXT: Words = words(
    "Både det nuvarande rådet och det nya måste rösta för ändringen. Beslut som är fattade när du \
     lägger förslaget fortsätter att gälla.",
    "Both the current council and the new one must vote for the change. Decisions made before you \
     propose it stay in force.",
);
pub(crate) const SEATS: Words =
    words("Vilka ska ha en plats i rådet?", "Who should have a seat on the council?");
pub(crate) const KEY: Words = words("Organisationens signeringsnyckel", "The agency's signing key");
pub(crate) const KEY_TEXT: Words = words(
    "Det här är inte nyckeln som du loggar in med. Byt signeringsnyckel om någon obehörig kan ha \
     fått tag i den. Allt ni redan har publicerat gäller fortfarande, men den gamla nyckeln går \
     inte längre att använda. Ta en ny säkerhetskopia efteråt. Bytet hjälper inte mot den som har en \
     äldre säkerhetskopia, för den innehåller även den nya nyckeln.",
    "This is not the token you sign in with. Replace the signing key if someone else may have \
     obtained it. Everything you have published stays valid, but the old key can no longer be \
     used. Make a new backup afterwards. This does not help against someone who has an earlier \
     backup, because that also contains the new key.",
);
pub(crate) const ROTATE: Words = words("Byt signeringsnyckel", "Replace the signing key");
pub(crate) const ELSEWHERE: Words = words("Gå med i ett annat nätverk", "Join another federation");
pub(crate) const ELSEWHERE_TEXT: Words = words(
    "Webbplatsen byter nätverk och ansöker om medlemskap om det behövs. Det tar några sekunder, \
     och du är fortfarande inloggad efteråt. Era publicerade datamängder och filer följer med, \
     men påbörjade utkast försvinner. Datamängder från andra i ert nuvarande nätverk visas inte \
     längre här.",
    "This site switches federation and applies for membership if needed. It takes a few seconds, \
     and you stay signed in. Your published datasets and files move with you, but unfinished \
     drafts are lost. Datasets from others in your current federation will no longer appear here.",
);
pub(crate) const INVITATION: Words = words("Inbjudan", "Invitation");
pub(crate) const INVITATION_HINT: Words = words(
    "Klistra in inbjudan. Det går bra att ta med hela mejlet.",
    "Paste the invitation. You can include the whole email.",
);
pub(crate) const JOIN: Words = words("Gå med i nätverket", "Join the federation");
pub(crate) const MOVING: Words =
    words("Webbplatsen byter nätverk", "The site is switching federation");
pub(crate) const MOVING_TEXT: Words = words(
    "Den startar om och är tillbaka om några sekunder.",
    "It is restarting and will be back in a few seconds.",
);
pub(crate) const SEE_COUNCIL: Words =
    words("Visa stadga och medlemmar", "Show charter and members");
pub(crate) const NUMBER_NEEDED: Words =
    words("Skriv hur många poster, med siffror.", "Enter the number of records, in digits.");
pub(crate) const ANYWAY: Words = words(
    "Ja, även om det upphäver beslut eller om organisationen redan har röstat för en annan ändring",
    "Yes, even if this cancels decisions or our agency has already voted for another change",
);
pub(crate) const ENDS: Words =
    words("Det skulle upphäva de här besluten", "It would cancel these decisions");

// Confirmation pages

pub(crate) const ADMIT_MEANS: Words = words(
    "Organisationen blir medlem, och dess datamängder visas hos alla i nätverket.",
    "The agency will become a member, and its datasets will appear throughout the federation.",
);
pub(crate) const SUSPEND_MEANS: Words = words(
    "Inget nytt tas emot från organisationen förrän rådet antar den igen.",
    "Nothing new will be accepted from the agency until the council admits it again.",
);
pub(crate) const KEEP_MEANS: Words = words(
    "Organisationen är inte längre medlem. Dess beskrivningar finns kvar, men uppdateras inte. \
     Dess filer går inte längre att hämta.",
    "The agency will no longer be a member. Its descriptions will stay and will not be updated. \
     Its files will no longer be available.",
);
pub(crate) const HIDE_MEANS: Words = words(
    "Organisationen är inte längre medlem. Det den har publicerat döljs hos alla i nätverket.",
    "The agency will no longer be a member. Its records will be hidden throughout the federation.",
);
pub(crate) const PURGE_MEANS: Words = words(
    "Organisationen är inte längre medlem. Det den har publicerat tas bort hos alla i \
     nätverket.",
    "The agency will no longer be a member. Its records will be deleted throughout the \
     federation.",
);
pub(crate) const QUOTA_MEANS: Words = words(
    "Poster utöver gränsen tas inte emot från organisationen.",
    "Records beyond this limit will not be accepted from the agency.",
);
pub(crate) const AMEND_MEANS: Words = words(
    "En ny stadga ersätter den som gäller nu. Det här ändras:",
    "A new charter will replace the current one, with these changes:",
);
pub(crate) const RESIGN: Words = words("Lämna nätverket", "Leave the federation");
pub(crate) const RESIGN_TEXT: Words = words(
    "Ni kan lämna nätverket när ni vill. Ingen behöver rösta om det.",
    "You can leave the federation at any time. No vote is needed.",
);
pub(crate) const RESIGN_MEANS: Words = words(
    "Ni är inte längre medlemmar. Det ni har publicerat tas bort hos de andra, men finns kvar \
     här. Ni kan bara bli medlemmar igen om rådet röstar för det.",
    "Your agency will no longer be a member. The others will delete your records, but this site \
     will keep them. You can only rejoin if the council votes to admit you.",
);
pub(crate) const RESIGN_SEAT: Words = words(
    "Ni har en plats i rådet. Samtidigt föreslås en stadga utan den platsen, så att de andra kan \
     fortsätta att besluta. De måste rösta om den.",
    "You have a seat on the council. Leaving also proposes a charter without your seat, so that \
     the other members can continue to make decisions. They must vote on it.",
);
pub(crate) const SIGN_MEANS: Words = words(
    "Organisationen blir en av nätverkets grundare. Underskriften går inte att ta tillbaka.",
    "Your agency will become a founder of the federation. You cannot withdraw your signature.",
);
pub(crate) const FOUNDED_AT_ONCE: Words = words(
    "Alla andra har skrivit under. Nätverket bildas med er underskrift.",
    "Everyone else has signed. Your signature will found the federation.",
);
pub(crate) const DATASETS_GO: Words =
    words("Datamängder som tas bort", "Datasets that will be deleted");
pub(crate) const DATASETS_HIDDEN: Words =
    words("Datamängder som inte visas längre", "Datasets that will be hidden");
pub(crate) const DATASETS_STAY: Words =
    words("Datamängder som finns kvar", "Datasets that will be kept");
pub(crate) const DATASETS_NOW: Words = words("Datamängder i dag", "Current datasets");
pub(crate) const DATASETS_ALONG: Words =
    words("Egna datamängder som följer med", "Your datasets that will move with you");
pub(crate) const UNKNOWN_NOW: Words = words("går inte att säga just nu", "not known at the moment");
pub(crate) const SEATS_NEW: Words = words("Får plats i rådet", "Joining the council");
pub(crate) const SEATS_GONE: Words = words("Lämnar rådet", "Leaving the council");
pub(crate) const THRESHOLDS: Words = words(
    "Röster för att anta, utesluta och ändra stadgan / platser",
    "Votes to admit, expel and amend / seats",
);
pub(crate) const WHO_DECIDES: Words = words("Vem beslutar", "Who decides");
pub(crate) const AT_ONCE: Words = words(
    "Det gäller direkt när ni bekräftar. Ingen annan behöver rösta.",
    "This takes effect as soon as you confirm. Nobody else has to vote.",
);
pub(crate) const NOT_UNDONE: Words = words("Det här går inte att ångra.", "This cannot be undone.");
pub(crate) const TYPE_NAME: Words =
    words("Skriv namnet för att bekräfta:", "Type the name to confirm:");
pub(crate) const TYPED_WRONG: Words = words(
    "Det är inte samma namn. Inget har ändrats.",
    "The name does not match. Nothing has changed.",
);
pub(crate) const DO: Words = words("Bekräfta", "Confirm");

// Results, which follow the name of the affected agency

pub(crate) const IS_ADMITTED: Words = words("är nu medlem.", "is now a member.");
pub(crate) const IS_SUSPENDED: Words = words("är nu avstängd.", "is now suspended.");
pub(crate) const IS_EXPELLED: Words = words("är inte längre medlem.", "is no longer a member.");
pub(crate) const HAS_QUOTA: Words =
    words("har ett nytt högsta antal poster:", "has a new record limit:");
pub(crate) const HAS_CHARTER: Words = words("har nu en ny stadga.", "now has a new charter.");
pub(crate) const HAS_VOTED: Words = words("Er röst är räknad:", "Your vote has been counted:");
pub(crate) const IS_REFUSED: Words =
    words("Förslaget är avslaget.", "The proposal has been rejected.");
pub(crate) const HAS_SIGNED: Words =
    words("Ni har skrivit under stadgan.", "You have signed the charter.");
pub(crate) const HAS_NEW_KEY: Words = words(
    "Organisationen har en ny signeringsnyckel. Ta en ny säkerhetskopia nu.",
    "Your agency has a new signing key. Make a new backup now.",
);
pub(crate) const DOMAIN_AGREES: Words = words(
    "Kontrollen visar att domänen tillhör organisationen.",
    "The domain check confirms that the domain belongs to the agency.",
);
pub(crate) const DOMAIN_DISAGREES: Words = words(
    "Kontrollen kunde inte visa att domänen tillhör organisationen.",
    "The domain check did not confirm that the domain belongs to the agency.",
);
pub(crate) const AWAITS_OWN: Words = words("Er röst saknas.", "You have not voted yet.");
pub(crate) const AWAITING_OWN: Words =
    words("Förslag som väntar på er röst", "Proposals waiting for your vote");

// Hidden entries

pub(crate) const HIDE_HEAD: Words =
    words("Dölj en datamängd på den här webbplatsen", "Hide a dataset on this site");
pub(crate) const HIDE_ENTRY: Words = words("Dölj", "Hide");
pub(crate) const HIDE_ENTRY_MEANS: Words = words(
    "Datamängden visas inte i sökningen här och följer inte med när någon hämtar katalogen. Den \
     som öppnar den får läsa er motivering. Andra webbplatser visar den som förut.",
    "This site will leave the dataset out of search results and catalogue downloads. Anyone who \
     tries to open it will see your reason. Other sites will still show it.",
);
pub(crate) const HIDE_WHICH: Words =
    words("Adress till datamängdens sida", "Web address of the dataset's page");
pub(crate) const HIDE_REASON: Words =
    words("Varför? Alla kan läsa det.", "Reason (this will be public)");
pub(crate) const SHOW_AGAIN: Words = words("Visa igen", "Show again");
pub(crate) const IS_HIDDEN: Words = words(
    "Datamängden visas inte längre på den här webbplatsen.",
    "This site no longer shows the dataset.",
);
pub(crate) const IS_SHOWN: Words =
    words("Datamängden visas igen.", "The dataset is visible again.");

// Rejecting an application

pub(crate) const REFUSE_REASON: Words =
    words("Offentligt uttalande om varför", "Public statement of the reason");
pub(crate) const REFUSE_MEANS: Words = words(
    "Organisationen blir inte medlem och får läsa varför. Rådet kan anta den senare.",
    "The agency will not become a member and will see your reason. The council can admit it later.",
);
pub(crate) const IS_TURNED_DOWN: Words = words(
    "är inte antagen, och får läsa varför.",
    "has not been admitted and will see the reason.",
);
pub(crate) const OWN_TURNED_DOWN: Words =
    words("Rådet har avslagit er ansökan:", "The council has refused your application:");

// The overview and the federation page

pub(crate) const APPLICATIONS_WAITING: Words = words(
    "Ansökningar om medlemskap som väntar på svar",
    "Applications for membership waiting for an answer",
);
pub(crate) const MEMBER_OF: Words =
    words("Ni är medlemmar i nätverket", "Your agency is a member of the federation");
pub(crate) const GETS_SEAT: Words = words(
    "Ni är medlemmar. Ett förslag ger er en plats i rådet, och det förslaget röstar ni också om.",
    "Your agency is a member. A proposal would give you a seat on the council, and you vote on \
     that proposal too.",
);
pub(crate) const MORE_TASKS: Words = words("Fler åtgärder", "More actions");
pub(crate) const MOTION_ID: Words = words("Förslagets id", "Proposal ID");
pub(crate) const AGENCY_ID: Words = words("organisationens id", "agency ID");

// Inviting

pub(crate) const INVITE_OTHERS: Words =
    words("Bjud in andra organisationer", "Invite other agencies");
pub(crate) const INVITE_TO: Words =
    words("Bjud in till nätverket", "Invite others to the federation");
pub(crate) const COPY: Words = words("Kopiera inbjudan", "Copy the invitation");
pub(crate) const SEND_MAIL: Words = words("Skicka med e-post", "Send by email");
pub(crate) const MAIL_SUBJECT: Words =
    words("Inbjudan till nätverket", "Invitation to the federation");
pub(crate) const MAIL_BODY: Words = words(
    "Välkommen att dela öppna data tillsammans med oss. Logga in på er egen Dela-webbplats, \
     välj Nätverket och klistra in det här mejlet under Gå med i ett annat nätverk.",
    "You are welcome to share open data with us. Sign in to your own Dela site, open The \
     federation and paste this email under Join another federation.",
);
pub(crate) const AFTER_INVITING: Words = words(
    "När de har använt inbjudan syns deras ansökan på översikten hos dem som sitter i rådet.",
    "Once they have used the invitation, council members see the application on their overview.",
);
pub(crate) const UNNAMED: Words = words(
    "Er organisation har inget namn än, så de andra kan inte se vilka ni är. Ange namnet först, \
     eftersom det skrivs in i ansökningar och inbjudningar.",
    "Your agency has no name yet, so the others cannot tell who you are. Enter it first, because \
     it goes into applications and invitations.",
);
pub(crate) const OWN_REACH_NOWHERE: Words = words(
    "Inbjudan saknar adress, så ingen kan nå er med den.",
    "The invitation has no address, so nobody can use it to reach you.",
);
pub(crate) const OWN_REACH_MACHINE: Words = words(
    "Inbjudan fungerar bara på samma dator som er webbplats.",
    "The invitation works only on the same computer as your server.",
);
pub(crate) const OWN_REACH_NETWORK: Words = words(
    "Inbjudan har bara interna adresser, så den fungerar inte utanför ert interna nät.",
    "The invitation has only internal addresses, so it does not work outside your own network.",
);
pub(crate) const OWN_REACH_REMEDY: Words = words(
    "Låt en kollega bjuda in er i stället, eller be den som sköter webbplatsen att ange en \
     publik adress i inställningen",
    "Have a colleague invite you instead, or ask whoever runs the server to give it a public \
     address in the setting",
);

// Joining

pub(crate) const NO_INVITATION: Words = words(
    "Texten innehåller ingen inbjudan. En inbjudan är en lång rad som börjar med ”dela:”.",
    "The text contains no invitation. An invitation is a long line that starts with ‘dela:’.",
);
pub(crate) const DAMAGED_INVITATION: Words = words(
    "Inbjudan är avklippt eller ändrad. Kopiera hela inbjudan igen, eller be avsändaren om en ny.",
    "The invitation has been cut off or altered. Copy all of it again, or ask the sender for a \
     new one.",
);
pub(crate) const SEVERAL_INVITATIONS: Words = words(
    "Texten innehåller inbjudningar till flera nätverk. Behåll bara den som ni vill använda.",
    "The text contains invitations to several federations. Keep only the one you want to use.",
);
pub(crate) const ALREADY_THERE: Words = words(
    "Inbjudan gäller det nätverk som webbplatsen redan är ansluten till.",
    "The invitation is for the federation that this site already belongs to.",
);
pub(crate) const FEDERATION_FIXED: Words = words(
    "Inställningarna låser webbplatsen till det nuvarande nätverket. Be den som sköter \
     webbplatsen att ta bort inställningen ”federation”.",
    "The server's settings tie this site to its current federation. Ask whoever runs the server \
     to remove the ‘federation’ setting.",
);
pub(crate) const STILL_MOVING: Words = words(
    "Det förra bytet av nätverk är inte klart. Gå till översikten och flytta tillbaka först, så \
     att era datamängder följer med.",
    "The previous switch has not finished. Go to the overview and move back first, so that your \
     datasets come with you.",
);
pub(crate) const NOT_WHOLE: Words = words(
    "Webbplatsen väntar på att få er katalog bekräftad av de andra medlemmarna och kan inte \
     byta nätverk förrän det är klart.",
    "This site is waiting for the other members to confirm your catalogue, and cannot switch \
     federation until they have.",
);
pub(crate) const THEIR_REACH_NOWHERE: Words = words(
    "Inbjudan saknar adress, så webbplatsen hittar troligen inte nätverket. Kontrollera att \
     hela inbjudan kom med.",
    "The invitation has no address, so this site will probably not find the federation. Check \
     that you copied all of it.",
);
pub(crate) const THEIR_REACH_MACHINE: Words = words(
    "Inbjudan fungerar bara om avsändarens webbplats körs på samma dator som er. Be annars om \
     en inbjudan med en publik adress.",
    "The invitation works only if the sender's server runs on the same computer as yours. \
     Otherwise, ask for one with a public address.",
);
pub(crate) const THEIR_REACH_NETWORK: Words = words(
    "Inbjudan fungerar bara om er webbplats finns på samma interna nät som avsändarens. Be \
     annars om en inbjudan med en publik adress.",
    "The invitation works only if your server is on the same network as the sender's. Otherwise, \
     ask for one with a public address.",
);
pub(crate) const HAS_MOVED: Words =
    words("Webbplatsen har bytt nätverk.", "This site has switched federation.");
pub(crate) const CONNECTING: Words = words(
    "Webbplatsen försöker få kontakt med nätverket. Det brukar ta några sekunder. Om det \
     dröjer, fråga den som bjöd in er om deras webbplats är igång och går att nå utifrån.",
    "This site is trying to reach the federation, which usually takes a few seconds. If it takes \
     longer, ask whoever invited you whether their server is running and reachable from outside.",
);
pub(crate) const APPLIED_TO: Words =
    words("Ni har ansökt om medlemskap i", "You have applied to join");
pub(crate) const APPLIED_TEXT: Words = words(
    "Nu väntar ni på rådets beslut. Tills ni har blivit antagna visas era datamängder inte hos de \
     andra.",
    "The council has yet to decide. Until you are admitted, your datasets do not appear on the \
     other sites.",
);
pub(crate) const DATASETS_WAIT: Words = words(
    "Era datamängder och filer finns kvar, men de visas inte och ni kan inte publicera förrän \
     det nya nätverket har tagit emot er.",
    "Your datasets and files are safe, but they are not shown and you cannot publish until the new \
     federation has received you.",
);
pub(crate) const NOT_LIVE: Words = words(
    "Sidan uppdateras inte av sig själv. Du kan stänga den och komma tillbaka senare.",
    "This page does not update by itself. You can close it and come back later.",
);
pub(crate) const REFRESH: Words = words("Kontrollera igen", "Check again");
pub(crate) const MOVE_BACK: Words =
    words("Flytta tillbaka till det förra nätverket", "Move back to the previous federation");
pub(crate) const MOVE_BACK_TEXT: Words = words(
    "Webbplatsen går tillbaka till nätverket som den kom från, där era datamängder och filer \
     finns kvar.",
    "This site returns to the federation it came from, which still has your datasets and files.",
);

// Applicants and closed motions

pub(crate) const ADMIT_SELECTED: Words = words("Anta de markerade", "Admit the selected");
pub(crate) const ADMIT_ALL: Words = words("Anta alla", "Admit all");
pub(crate) const CHECK_DOMAINS: Words = words("Kontrollera domänerna", "Check the domains");
pub(crate) const APPLIED: Words = words("Ansökte", "Applied");
pub(crate) const VOTES: Words = words("Röster", "Votes");
pub(crate) const NOT_CHECKED: Words = words("inte kontrollerad", "not checked");
pub(crate) const ADMIT_REFUSED: Words =
    words("Anta en sökande som har fått avslag", "Admit an applicant that was refused");
pub(crate) const REFUSE_ONE: Words = words("Avslå en ansökan", "Refuse an application");
pub(crate) const DUPLICATE: Words = words(
    "En annan sökande eller medlem har samma namn eller nummer.",
    "Another applicant or member has the same name or number.",
);
pub(crate) const HELD_BACK: Words = words(
    "Antas inte nu. Välj rätt sökande i listan",
    "Held back. Select the right applicant in the list",
);
pub(crate) const YOU_VOTED: Words = words("ni har röstat ja", "you have voted yes");
pub(crate) const SELECT_APPLICANTS: Words =
    words("Markera minst en sökande.", "Select at least one applicant.");
pub(crate) const ADMIT_THESE: Words = words("Anta de här sökande?", "Admit these applicants?");
pub(crate) const MEMBERS_AT_ONCE: Words = words("Blir medlemmar direkt", "Become members at once");
pub(crate) const NEED_MORE_VOTES: Words = words("Behöver fler röster", "Need more votes");
pub(crate) const HAS_SUPPORTED: Words = words(
    "Ni har röstat för de sökande. De som behöver fler röster står kvar i listan.",
    "You have voted for the applicants. Those who need more votes remain in the list.",
);
pub(crate) const DOMAINS_CHECKED: Words = words(
    "Tabellen visar de domäner som är kontrollerade hittills.",
    "The table shows the domains that have been checked so far.",
);
pub(crate) const WITHDRAW: Words = words("Dra tillbaka", "Withdraw");
pub(crate) const IS_WITHDRAWN: Words =
    words("Förslaget är tillbakadraget.", "The motion has been withdrawn.");
pub(crate) const WITHDRAWN: Words = words("Tillbakadraget", "Withdrawn");
pub(crate) const SUPERSEDED: Words =
    words("Ersatt av ett annat beslut", "Superseded by another decision");
pub(crate) const EXPIRED: Words =
    words("Förfallet när stadgan ändrades", "Expired when the charter changed");
pub(crate) const MORE_MOTIONS: Words =
    words("Fler förslag, som inte visas här", "Further motions, not shown here");
pub(crate) const SEAT_NEEDED: Words = words(
    "Ert nuvarande råd kan inte ändra sin stadga utan er. Lämna över er plats först.",
    "Your present council cannot amend its charter without you. Hand over your seat first.",
);
pub(crate) const HUBS: Words = words("Nav", "Hubs");
pub(crate) const HUB_DOWN: Words = words("svarar inte", "not responding");
pub(crate) const MAKE_PROPOSAL: Words =
    words("Lägg förslag om medlemmen", "Make a proposal about the member");
