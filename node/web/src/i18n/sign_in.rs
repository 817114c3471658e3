//! Texts for signing in.

use dela_catalogue::language::{Words, words};

// The sign-in page

pub(crate) const LEAD: Words = words(
    "Här lägger organisationens egna medarbetare in och ändrar datamängder.",
    "Agency staff can add and edit datasets here.",
);
pub(crate) const SIGN_IN: Words = words("Logga in", "Sign in");
pub(crate) const SIGNED_OUT: Words = words("Du är utloggad.", "You are signed out.");
pub(crate) const SESSION_ENDS: Words = words(
    "Du loggas ut om du inte gör något på fyra timmar och när webbplatsen startas om.",
    "You will be signed out after 4 hours of inactivity, or when the node restarts.",
);
pub(crate) const TOO_MANY_TRIES: Words = words("För många försök", "Too many attempts");
pub(crate) const TOO_MANY_TRIES_TEXT: Words = words(
    "Inloggningen har misslyckats för många gånger. Vänta tio minuter och försök igen.",
    "Signing in has failed too many times. Wait 10 minutes and try again.",
);
pub(crate) const FOR_IT: Words =
    words("Information till IT-avdelningen", "Details for your IT department");

// Tokens

pub(crate) const WITH_TOKEN: Words = words("Logga in med en nyckel", "Sign in with a token");
pub(crate) const TOKEN: Words = words("Inloggningsnyckel", "Token");
pub(crate) const TOKEN_FILE: Words = words(
    "Klistra in din egen nyckel. Huvudnyckeln finns i den här filen på datorn:",
    "Paste your own token. The operator's token is in this file on this computer:",
);
pub(crate) const TOKEN_ASK: Words = words(
    "Klistra in din egen nyckel, och lämna den inte vidare. Saknar du en? Fråga den som sköter \
     webbplatsen.",
    "Paste your own token, and do not share it. If you do not have one, ask the person who runs \
     the node.",
);
pub(crate) const WRONG_TOKEN: Words = words("Nyckeln stämmer inte", "The token is not correct");
pub(crate) const WRONG_TOKEN_TEXT: Words = words(
    "Kontrollera att du har kopierat hela nyckeln och ingenting annat. Den kan också ha gått ut \
     eller tagits bort.",
    "Check that you copied the whole token and nothing else. It may also have expired or been \
     revoked.",
);

// One-time links

pub(crate) const NO_TOKEN: Words =
    words("Första gången, eller utelåst?", "First time here, or locked out?");
pub(crate) const NO_TOKEN_TEXT: Words = words(
    "Be den som sköter webbplatsen om en engångslänk. Den skapas på servern med kommandot",
    "Ask the person who runs the node for a one-time sign-in link. They create it on the server \
     with the command",
);
pub(crate) const LINK_TITLE: Words =
    words("Logga in med engångslänk", "Sign in with a one-time link");
pub(crate) const LINK_TEXT: Words = words(
    "Länken fungerar en enda gång och ger dig full behörighet. När du har loggat in kan du \
     skapa en egen nyckel till nästa gång.",
    "The link works only once, and gives you full access. After you sign in, you can create \
     your own token for next time.",
);
pub(crate) const LINK_GONE: Words =
    words("Länken fungerar inte längre", "The link no longer works");
pub(crate) const LINK_GONE_TEXT: Words = words(
    "En länk går att använda en gång, inom tre dygn. Kontrollera att du har öppnat hela länken. \
     Logga annars in här nedanför, eller be den som sköter webbplatsen om en ny länk. Säg till \
     om någon annan kan ha använt den.",
    "A link can be used once, within 3 days. Check that you opened the whole link. Otherwise \
     sign in below, or ask the person who runs the node for a new link. Tell them if someone \
     else may have used it.",
);
pub(crate) const LINK_USER: Words = words("(engångslänk)", "(one-time link)");

// Single sign-on

pub(crate) const SIGN_ON: Words =
    words("Logga in med ditt jobbkonto", "Sign in with your work account");
pub(crate) const SIGNED_IN: Words = words("Du är inloggad", "You are signed in");
pub(crate) const STILL_SIGNED_ON: Words = words(
    "En schemalagd hämtningkonto är fortfarande inloggat i webbläsaren, om du använde det. \
     Stäng webbläsaren om du delar datorn med andra.",
    "If you used your work account, it is still signed in to this browser. Close the browser if \
     you share this computer.",
);
pub(crate) const PROVIDER_DOWN: Words = words(
    "Inloggning med jobbkonto fungerar inte just nu",
    "Signing in with a work account is not working right now",
);
pub(crate) const PROVIDER_DOWN_TEXT: Words = words(
    "Försök igen om en stund, eller logga in med en nyckel. Kontakta IT-avdelningen om felet \
     består. Orsaken står i webbplatsens logg.",
    "Try again in a moment, or sign in with a token. If the problem persists, contact your IT \
     department. The cause is in the node's log.",
);
pub(crate) const CLIENT_REJECTED_TEXT: Words = words(
    "Inloggningstjänsten godtar inte den här webbplatsen. Det beror inte på ditt konto. Skicka \
     informationen här nedanför till IT-avdelningen, och logga in med en nyckel så länge.",
    "The sign-in service does not accept this site. Your account is not the cause. Send the \
     details below to your IT department, and sign in with a token meanwhile.",
);
pub(crate) const STALE: Words =
    words("Inloggningen är inte längre giltig", "The sign-in is no longer valid");
pub(crate) const STALE_TEXT: Words = words(
    "Den tog mer än tio minuter, är redan använd eller påbörjades i en annan webbläsare. Logga \
     in igen. Webbläsaren måste tillåta kakor.",
    "It took more than 10 minutes, has already been used or was started in another browser. \
     Sign in again. Your browser must allow cookies.",
);
pub(crate) const DENIED: Words = words("Inloggningen avbröts", "The sign-in was not completed");
pub(crate) const DENIED_TEXT: Words = words(
    "Du avbröt den, eller så släppte inloggningstjänsten inte in dig. Försök igen, eller \
     kontakta IT-avdelningen.",
    "You cancelled it, or the sign-in service did not let you in. Try again, or contact your IT \
     department.",
);
pub(crate) const NO_ROLE: Words =
    words("Ditt konto saknar behörighet här", "Your account has no access here");
pub(crate) const NO_ROLE_TEXT: Words = words(
    "Kontot ingår inte i någon grupp som får använda de här sidorna. Be IT-avdelningen att \
     lägga till dig, och logga sedan in igen.",
    "Your account is not in a group that may use these pages. Ask your IT department to add \
     you, and then sign in again.",
);
pub(crate) const OVERAGE: Words =
    words("Ditt konto ingår i för många grupper", "Your account is in too many groups");
pub(crate) const OVERAGE_TEXT: Words = words(
    "Inloggningstjänsten skickade därför inga grupper, så din behörighet går inte att avgöra. \
     Skicka informationen här nedanför till IT-avdelningen.",
    "The sign-in service therefore sent no groups, so your access cannot be determined. Send \
     the details below to your IT department.",
);
pub(crate) const UNVERIFIED: Words =
    words("Inloggningen kunde inte bekräftas", "The sign-in could not be verified");
pub(crate) const UNVERIFIED_TEXT: Words = words(
    "Försök igen. Skicka informationen här nedanför till IT-avdelningen om felet består.",
    "Try again. If the problem persists, send the details below to your IT department.",
);

// Roles

pub(crate) const LACKS_ROLE: Words =
    words("Din behörighet räcker inte till det här", "Your role does not allow this");
pub(crate) const TAKES_PUBLISH: Words = words(
    "Det kräver rollen redaktör. Den som sköter webbplatsen kan ge dig den. Ingenting har ändrats.",
    "You need the publish role. The person who runs the node can give it to you. Nothing has \
     changed.",
);
pub(crate) const TAKES_GOVERN: Words = words(
    "Det kräver rollen administratör. Den som sköter webbplatsen kan ge dig den. Ingenting har ändrats.",
    "You need the govern role. The person who runs the node can give it to you. Nothing has \
     changed.",
);

// Access after a one-time link

pub(crate) const REMINDER: Words =
    words("Du är inloggad med en engångslänk.", "You signed in with a one-time link.");
pub(crate) const REMINDER_LINK: Words = words(
    "Skapa en egen nyckel, så att du kan logga in i morgon.",
    "Create your own token, so that you can sign in tomorrow.",
);
pub(crate) const OWN_TOKEN: Words = words("Så loggar du in nästa gång", "How to sign in next time");
pub(crate) const OWN_TOKEN_TEXT: Words = words(
    "Engångslänken är förbrukad. Skapa en egen nyckel med full behörighet. Den fungerar som \
     ditt lösenord.",
    "Your one-time link is used up. Create your own token with full access. It works as your \
     password.",
);
pub(crate) const OWN_TOKEN_OR_SIGN_ON: Words = words(
    "Du behöver ingen nyckel om ditt jobbkonto har behörighet här.",
    "You do not need a token if your work account has access here.",
);
pub(crate) const YOUR_NAME: Words = words("Ditt namn", "Your name");
pub(crate) const CREATE_OWN_TOKEN: Words = words("Skapa min nyckel", "Create my token");
pub(crate) const SAVE_OWN_TOKEN: Words = words(
    "Spara nyckeln nu, helst i en lösenordshanterare. Den visas aldrig igen. Nästa gång \
     klistrar du in den på",
    "Save the token now, preferably in a password manager. It will not be shown again. Next \
     time, paste it at",
);
pub(crate) const UNUSED_LINKS: Words = words("Oanvända engångslänkar:", "Unused one-time links:");
pub(crate) const REVOKE_LINKS: Words = words("Spärra länkarna", "Revoke the links");
pub(crate) const MADE_BY: Words = words("Skapad av", "Created by");
pub(crate) const OUTLIVES_ACCOUNT: Words = words(
    "En nyckel fortsätter att gälla även om jobbkontot bakom den stängs. Därför måste den ha en \
     sista dag, senast",
    "A token stays valid even if the work account behind it is closed. It must therefore expire, \
     at the latest on",
);
pub(crate) const VALID_UNTIL: Words = words("Till och med", "Valid until");
pub(crate) const NO_EXPIRY: Words = words("Tills vidare", "No expiry");

// Users and their sessions

pub(crate) const USERS: Words = words("Användare och inloggningar", "Users and sessions");
pub(crate) const USERS_TEXT: Words = words(
    "Här visas de som är inloggade eller har skapat nycklar. När någon slutar kan du logga ut \
     personen och ta bort personens nycklar på en gång.",
    "These users are signed in, or have created tokens. When someone leaves, you can sign them \
     out and revoke their tokens at once.",
);
pub(crate) const NOT_SIGNED_IN: Words = words("Inte inloggad.", "Not signed in.");
pub(crate) const SIGNED_IN_AT: Words = words("Loggade in", "Signed in");
pub(crate) const WITH_ROLE: Words = words("med rollen", "with the role");
pub(crate) const LAST_ACTIVE: Words = words("senast aktiv", "last active");
pub(crate) const TOKENS: Words = words("Nycklar", "Tokens");
pub(crate) const END_ACCESS: Words = words("Avsluta åtkomsten", "End access");
pub(crate) const END_SESSIONS_TEXT: Words = words(
    "Användaren loggas ut överallt, och utkast som inte är publicerade försvinner.",
    "The user is signed out everywhere, and loses any unpublished drafts.",
);
pub(crate) const END_TOKENS_TEXT: Words = words(
    "Användarens nycklar tas bort för gott. Personer och program som använder dem behöver nya.",
    "The user's tokens are revoked for good. People and programs that use them need new ones.",
);
pub(crate) const END_OPERATOR_TEXT: Words =
    words("Huvudnyckeln fortsätter att gälla.", "The operator's token stays valid.");
pub(crate) const END_ACCOUNT_TEXT: Words = words(
    "Be först IT-avdelningen att ta bort kontots behörighet. Annars kan personen logga in igen.",
    "First ask your IT department to remove the account's access. Otherwise the person can sign \
     in again.",
);
pub(crate) const END_OWN_TEXT: Words =
    words("Du blir själv utloggad.", "You will be signed out yourself.");
pub(crate) const END_NOW: Words = words("Avsluta åtkomsten nu", "End access now");
pub(crate) const ACCESS_ENDED: Words =
    words("Åtkomsten är avslutad.", "The user's access has ended.");
pub(crate) const NOT_REVOKED: Words =
    words("Nycklarna gäller fortfarande", "The tokens still work");
pub(crate) const NOT_REVOKED_TEXT: Words = words(
    "Användaren är utloggad, men nycklarna gick inte att ta bort. Be \
     IT-avdelningen att kontrollera serverns disk, och försök sedan igen.",
    "The user is signed out, but the tokens could not be revoked. Ask your IT \
     department to check the server's disk, and then try again.",
);
pub(crate) const UNKNOWN_USER: Words = words(
    "Användaren har inte längre någon inloggning eller nyckel.",
    "That user no longer has a session or a token.",
);
