//! Texts for the charter, the council and the governance pages.

use dela_catalogue::language::{Words, words};
pub(crate) use dela_core::reports::notices::{ADMIT, REFUSE, REVOKE, SUSPEND};

// What everybody sees

pub(crate) const TITLE: Words = words("Stadga och råd", "Charter and council");
pub(crate) const LEDE: Words = words(
    "Federationen har en stadga. Stadgan utser ett råd, och rådet röstar om vem som får vara med. \
     Varje organisations server räknar rösterna själv.",
    "The federation has a charter. The charter appoints a council, which votes on who can take \
     part. Each agency's server counts the votes independently.",
);
pub(crate) const OPEN: Words = words(
    "Den här federationen är öppen. Den har ingen stadga och inget råd: alla organisationer kan \
     vara med, och ingen har kontrollerat vilka de är.",
    "This is an open federation, with no charter or council. Any agency can take part, and nobody \
     has checked their identity.",
);
pub(crate) const UNKNOWN: Words = words(
    "Stadgan har inte kommit hit än. Webbplatsen har inte nått någon server som har den.",
    "This site has not received the charter yet, because it has not reached a server that holds \
     it.",
);
pub(crate) const NOT_FOUNDED: Words = words(
    "Federationen är inte bildad än. Alla grundare måste först skriva under stadgan.",
    "The federation has not been founded yet. All founders must sign the charter first.",
);
pub(crate) const RIVALS: Words = words(
    "Medlemmar i rådet har röstat för två stadgar samtidigt. Varje server håller sig till den som \
     den såg först. Fråga de andra i rådet vad som har hänt.",
    "Council members have voted for two charters at the same time. Each server uses the one it \
     received first. Ask the other council members what happened.",
);
pub(crate) const CHARTER: Words = words("Stadgan", "The charter");
pub(crate) const PURPOSE: Words = words("Syfte", "Purpose");
pub(crate) const NUMBER: Words = words("Version", "Version");
pub(crate) const OF_DAY: Words = words("från", "from");
pub(crate) const REVIEW: Words = words("Ses över senast", "Review due by");
pub(crate) const ADMITS: Words = words("Krävs för att anta medlemmar", "Needed to admit members");
pub(crate) const REVOKES: Words =
    words("Krävs för att stänga av eller utesluta", "Needed to suspend or expel");
pub(crate) const AMENDS: Words =
    words("Krävs för att ändra stadgan", "Needed to change the charter");
pub(crate) const OF: Words = words("av", "of");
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
pub(crate) const AGENCY: Words = words("Organisation", "Agency");
pub(crate) const IS: Words = words("Roll", "Role");
pub(crate) const ORGANISATION_NUMBER: Words = words("Organisationsnummer", "Organisation number");
pub(crate) const UNSOUND: Words = words("är inte giltigt", "is not valid");
pub(crate) const DOMAIN: Words = words("Domän", "Domain");
pub(crate) const DOMAIN_HOLDS: Words = words("bekräftad", "confirmed");
pub(crate) const DOMAIN_FAILS: Words = words("inte bekräftad", "not confirmed");
pub(crate) const MEMBER: Words = words("medlem", "member");
pub(crate) const SUSPENDED: Words = words("avstängd", "suspended");
pub(crate) const REVOKED: Words = words("utesluten", "expelled");
pub(crate) const RESIGNED: Words = words("utträdde", "left on");
pub(crate) const SEAT: Words = words("plats i rådet", "seat on the council");
pub(crate) const APPLICANTS: Words = words("Ansöker om medlemskap", "Applications for membership");
pub(crate) const SINCE: Words = words("sedan", "since");
pub(crate) const MOTIONS: Words = words("Förslag att rösta om", "Proposals to vote on");
pub(crate) const NO_MOTIONS: Words =
    words("Inga förslag väntar på röster.", "No proposals are waiting for votes.");
pub(crate) const DECIDED: Words = words("Beslut", "Decisions");
pub(crate) const TURNED_DOWN: Words =
    words("Rådet har avslagit ansökan:", "The council has refused the application:");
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
    "Inbjudan säger vilken federation det gäller och vilka noder man ansluter till först. Den är \
     inte hemlig, och den ger inte rätt att vara med. Den du bjuder in kör:",
    "The invitation identifies the federation and the nodes to connect to first. It is not secret \
     and does not make anyone a member. Ask the person you are inviting to run:",
);
pub(crate) const SQUARE: Words = words("QR-kod med inbjudan", "QR code for the invitation");
pub(crate) const FOLLOW: Words =
    words("Följ det som väntar (Atom)", "Follow pending decisions (Atom)");
pub(crate) const AS_JSON: Words = words("Allt som JSON", "This page as JSON");
pub(crate) const GOVERN_LINK: Words = words("Rösta eller föreslå", "Vote or propose");

// Behind the sign-in

pub(crate) const GOVERN: Words = words("Federationen", "The federation");
pub(crate) const GOVERN_TASK: Words = words(
    "Rösta om vem som får vara med, föreslå ändringar, byt nyckel eller flytta till en annan \
     federation.",
    "Vote on who can take part, propose changes, replace the key or move to another federation.",
);
pub(crate) const HAS_SEAT: Words = words(
    "Organisationen har en plats i rådet. En röst för ett förslag går inte att ta tillbaka.",
    "Your agency has a seat on the council. You cannot withdraw a vote in favour of a proposal.",
);
pub(crate) const IS_MEMBER: Words = words(
    "Organisationen är medlem men har ingen plats i rådet. Den kan inte rösta.",
    "Your agency is a member but has no seat on the council. It cannot vote.",
);
pub(crate) const IS_STRANGER: Words = words(
    "Organisationen är inte medlem. Noden ansöker själv hos de noder den når. Det ni publicerar \
     finns bara här tills rådet har antagit er.",
    "Your agency is not a member. The node applies automatically to the nodes it can reach. \
     Anything you publish stays on this node until the council admits you.",
);
pub(crate) const HAS_LEFT: Words = words(
    "Organisationen har lämnat federationen. Det ni publicerar finns bara här. Rådet kan anta er \
     igen med ett nytt kort, som dela federation card skriver ut.",
    "Your agency has left the federation. Anything you publish stays on this node. The council can \
     admit you again with a new agency card. To print one, run dela federation card.",
);
pub(crate) const DONE: Words = words("Klart.", "Done.");
pub(crate) const VOTE_FOR: Words = words("Rösta för", "Vote for");
pub(crate) const VOTE_AGAINST: Words = words("Rösta emot", "Vote against");
pub(crate) const SIGN: Words = words("Skriv under stadgan", "Sign the charter");
pub(crate) const REASON: Words = words("Motivering till rådet", "Reason to give the council");
pub(crate) const CHECK_DOMAIN: Words = words("Kontrollera domänen", "Check the domain");
pub(crate) const ASK_FIRST: Words = words(
    "Kontakta dem först på ett sätt du litar på, och kontrollera att det verkligen är de.",
    "Before you vote, contact the agency through a channel you trust and check that the \
     application is theirs.",
);
pub(crate) const MOVE: Words = words("Föreslå", "Propose");
pub(crate) const ABOUT_MEMBER: Words = words("Lägg förslag om", "Make a proposal about");
pub(crate) const WHAT_OF_RECORDS: Words = words(
    "Vad ska hända med det medlemmen har publicerat?",
    "What should happen to the member's published records?",
);
pub(crate) const KEEP: Words = words("Det finns kvar som det är nu", "Keep them as they are");
pub(crate) const HIDE: Words =
    words("Det visas inte, men finns kvar på noderna", "Hide them, but keep them on the nodes");
pub(crate) const PURGE: Words = words("Alla noder tar bort det", "Delete them from all nodes");
pub(crate) const MOST_RECORDS: Words = words("Högsta antal poster", "Maximum number of records");
pub(crate) const AMEND_HEAD: Words = words("Ändra stadgan", "Change the charter");
pub(crate) const AMEND_TEXT: Words = words(
    "Både det nuvarande rådet och det nya måste rösta för ändringen. Beslut som är fattade när du \
     lägger förslaget fortsätter att gälla.",
    "Both the current council and the new one must vote for the change. Decisions made before you \
     propose it stay in force.",
);
pub(crate) const FEDERATION_NAME: Words = words("Federationens namn", "Name of the federation");
pub(crate) const SEATS: Words =
    words("Vilka ska ha en plats i rådet?", "Who should have a seat on the council?");
pub(crate) const KEY: Words = words("Organisationens signeringsnyckel", "The agency's signing key");
pub(crate) const KEY_TEXT: Words = words(
    "Det är inte nyckeln som du loggar in med. Byt den om någon obehörig kan ha fått tag i den. \
     Organisationen är fortfarande densamma, och det ni har publicerat gäller. Det som signeras \
     med den gamla nyckeln från och med nu är ogiltigt. Säkerhetskopiera nodens datamapp efteråt.",
    "This is not the token you sign in with. Replace the key if someone else may have obtained it. \
     Your agency keeps its identity, and everything you have published stays valid. Anything \
     signed with the old key from then on is invalid. Back up the node's data folder afterwards.",
);
pub(crate) const ROTATE: Words = words("Byt signeringsnyckel", "Replace the signing key");
pub(crate) const ELSEWHERE: Words =
    words("Flytta till en annan federation", "Move to another federation");
pub(crate) const ELSEWHERE_TEXT: Words = words(
    "Noden startar om, tar med sig det ni har publicerat och ansöker där om det behövs. Det den \
     har från andra organisationer sparas om den skulle komma tillbaka. Du behöver logga in igen.",
    "The node restarts in the new federation with everything you have published, and applies for \
     membership if needed. It keeps other agencies' records in case you move back. You will need \
     to sign in again.",
);
pub(crate) const INVITATION: Words = words("Inbjudan", "Invitation");
pub(crate) const INVITATION_HINT: Words =
    words("En rad som börjar med dela:", "A line that starts with dela:");
pub(crate) const JOIN: Words = words("Flytta noden", "Move the node");
pub(crate) const MOVING: Words = words("Noden flyttar", "The node is moving");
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

// Before something is done

pub(crate) const ADMIT_MEANS: Words = words(
    "Organisationen blir medlem. Alla noder börjar hämta och visa det den publicerar.",
    "The agency will become a member. All nodes will start to fetch and show its records.",
);
pub(crate) const SUSPEND_MEANS: Words = words(
    "Inget nytt tas emot från organisationen förrän rådet antar den igen.",
    "Nodes will not accept anything new from the agency until the council admits it again.",
);
pub(crate) const KEEP_MEANS: Words = words(
    "Organisationen är inte längre medlem. Det den har publicerat finns kvar som det är nu, men \
     uppdateras inte.",
    "The agency will no longer be a member. Its records will stay as they are and will not be \
     updated.",
);
pub(crate) const HIDE_MEANS: Words = words(
    "Organisationen är inte längre medlem. Ingen nod visar det den har publicerat.",
    "The agency will no longer be a member. All nodes will hide its records.",
);
pub(crate) const PURGE_MEANS: Words = words(
    "Organisationen är inte längre medlem. Alla noder tar bort det den har publicerat.",
    "The agency will no longer be a member. All nodes will delete its records.",
);
pub(crate) const QUOTA_MEANS: Words = words(
    "Noderna hämtar inget från organisationen som går över gränsen.",
    "Nodes will not fetch records from the agency beyond this limit.",
);
pub(crate) const AMEND_MEANS: Words = words(
    "En ny stadga ersätter den som gäller nu. Det här ändras:",
    "A new charter will replace the current one, with these changes:",
);
pub(crate) const RESIGN: Words = words("Lämna federationen", "Leave the federation");
pub(crate) const RESIGN_TEXT: Words = words(
    "Organisationen lämnar federationen med sin egen underskrift. Ingen behöver rösta.",
    "Your agency can leave the federation by signing a resignation. No vote is needed.",
);
pub(crate) const RESIGN_MEANS: Words = words(
    "Organisationen är inte längre medlem. Alla andra noder tar bort det den har publicerat. Här \
     finns det kvar. Ni kan bara bli medlem igen om rådet röstar för det.",
    "Your agency will no longer be a member. All other nodes will delete your records, but this \
     node will keep them. You can only rejoin if the council votes to admit you.",
);
pub(crate) const RESIGN_SEAT: Words = words(
    "Ni har en plats i rådet. Samtidigt föreslås en stadga utan den platsen, så att de andra kan \
     fortsätta att besluta. De måste rösta om den.",
    "You have a seat on the council. Leaving also proposes a charter without your seat, so that \
     the other members can continue to make decisions. They must vote on it.",
);
pub(crate) const SIGN_MEANS: Words = words(
    "Organisationen blir en av federationens grundare. Underskriften går inte att ta tillbaka.",
    "Your agency will become a founder of the federation. You cannot withdraw your signature.",
);
pub(crate) const FOUNDED_AT_ONCE: Words = words(
    "Alla andra har skrivit under. Federationen bildas med er underskrift.",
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
pub(crate) const DO: Words = words("Ja, gör det", "Confirm");

// After it is done, behind the name of whom it is about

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
    "Organisationen har en ny signeringsnyckel. Säkerhetskopiera nodens datamapp nu.",
    "Your agency has a new signing key. Back up the node's data folder now.",
);
pub(crate) const DOMAIN_AGREES: Words = words(
    "Domänen bekräftar att den är organisationens.",
    "The domain check confirms that the domain belongs to the agency.",
);
pub(crate) const DOMAIN_DISAGREES: Words = words(
    "Domänen är tillfrågad, men bekräftar inte att den är organisationens.",
    "The domain check did not confirm that the domain belongs to the agency.",
);
pub(crate) const AWAITS_OWN: Words = words("Er röst saknas.", "You have not voted yet.");
pub(crate) const AWAITING_OWN: Words =
    words("Förslag som väntar på er röst", "Proposals waiting for your vote");

// What this node alone does not show

pub(crate) const HIDE_HEAD: Words =
    words("Dölj en datamängd på den här noden", "Hide a dataset on this node");
pub(crate) const HIDE_ENTRY: Words = words("Dölj", "Hide");
pub(crate) const HIDE_ENTRY_MEANS: Words = words(
    "Datamängden visas inte på den här noden: inte i sökningen och inte när någon hämtar \
     katalogen. Den som frågar efter den får läsa varför. Andra noder visar den som förut.",
    "This node will leave the dataset out of search results and catalogue downloads. Anyone who \
     tries to open it will see your reason. Other nodes will still show it.",
);
pub(crate) const HIDE_WHICH: Words =
    words("Adress till datamängdens sida", "Web address of the dataset's page");
pub(crate) const HIDE_REASON: Words =
    words("Varför? Alla kan läsa det.", "Reason (this will be public)");
pub(crate) const SHOW_AGAIN: Words = words("Visa igen", "Show again");
pub(crate) const IS_HIDDEN: Words = words(
    "Datamängden visas inte längre på den här noden.",
    "This node no longer shows the dataset.",
);
pub(crate) const IS_SHOWN: Words =
    words("Datamängden visas igen.", "The dataset is visible again.");

// Who applies and is refused

pub(crate) const REFUSE_REASON: Words =
    words("Varför? Den som ansöker får läsa det.", "Reason (the applicant will see this)");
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
