// The identity provider of scripts/try-oidc: oidc-provider with fictional accounts and no passwords.
//
//   node oidc_provider.mjs PACKAGE-FOLDER PORT REDIRECT-URI CLIENT-SECRET
//
// The ID token of an account in `faults` is altered and signed again on its way to the node.

import { createHmac, generateKeyPairSync, sign } from "node:crypto";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";

const [folder, port, redirectUri, secret] = process.argv.slice(2);
const library = pathToFileURL(`${folder}/node_modules/oidc-provider/lib/index.js`);
const { default: Provider } = await import(library);

const key = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey;
const otherKey = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey;
const nextKey = generateKeyPairSync("ec", { namedCurve: "P-256" });
const addedKeys = [];

const accounts = {
  reader: { name: "Rut Läsare", groups: "staff" },
  publisher: { name: "Åsa Öberg", groups: ["staff", "open-data"] },
  governor: { name: "operator", groups: ["it", "staff", "open-data"] },
  outsider: { name: "Ulf Utanför", groups: ["school"] },
  nested: { name: "Nils Nästlad", realm_access: { roles: ["open-data"] } },
  overage: { name: "Olle Överallt" },
};

const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
const decode = (part) => JSON.parse(Buffer.from(part, "base64url"));
const signer = (key) => (input) =>
  sign("sha256", Buffer.from(input), { key, dsaEncoding: "ieee-p1363" }).toString("base64url");
const hour = 3600;

// Each returns the claims, header fields and signing function that replace the provider's.
const faults = {
  unaltered: () => ({}),
  unusual: () => ({ claims: { email: ["a@id.example", "b@id.example"], email_verified: "true" } }),
  nonce: () => ({ claims: { nonce: "another" } }),
  "no-nonce": () => ({ claims: { nonce: undefined } }),
  issuer: () => ({ claims: { iss: "https://id.other.example" } }),
  audience: () => ({ claims: { aud: "another" } }),
  party: ({ aud }) => ({ claims: { aud: [aud, "another"], azp: "another" } }),
  "no-party": ({ aud }) => ({ claims: { aud: [aud, "another"] } }),
  "own-party": ({ aud }) => ({ claims: { aud: [aud, "another"], azp: aud } }),
  expired: ({ iat }) => ({ claims: { iat: iat - 2 * hour, exp: iat - hour } }),
  early: ({ iat }) => ({ claims: { nbf: iat + hour } }),
  signature: () => ({ sign: signer(otherKey) }),
  unsigned: () => ({ header: { alg: "none" }, sign: () => "" }),
  symmetric: () => ({
    header: { alg: "HS256" },
    sign: (input) => createHmac("sha256", secret).update(input).digest("base64url"),
  }),
  userinfo: () => ({ claims: { groups: undefined, name: undefined } }),
  "other-subject": () => ({ claims: { sub: "governor", groups: undefined } }),
  overage: () => ({ claims: { _claim_names: { groups: "src1" } } }),
  rotated: () => {
    addedKeys.push({ ...nextKey.publicKey.export({ format: "jwk" }), kid: "next", use: "sig" });
    return { header: { alg: "ES256", kid: "next" }, sign: signer(nextKey.privateKey) };
  },
};

function alter(token) {
  const [header, claims] = token.split(".").slice(0, 2).map(decode);
  const fault = faults[claims.sub]?.(claims);
  if (!fault) return token;
  const input = `${encode({ ...header, ...fault.header })}.${encode({ ...claims, ...fault.claims })}`;
  return `${input}.${(fault.sign ?? signer(key))(input)}`;
}

const provider = new Provider(`http://localhost:${port}`, {
  clients: [
    { client_id: "dela", client_secret: secret, redirect_uris: [redirectUri] },
    { client_id: "public", token_endpoint_auth_method: "none", redirect_uris: [redirectUri] },
  ],
  jwks: { keys: [{ ...key.export({ format: "jwk" }), kid: "first" }] },
  cookies: { keys: [secret] },
  pkce: { required: () => true },
  claims: { openid: ["sub"], profile: ["name", "groups", "realm_access"] },
  conformIdTokenClaims: false,
  features: { devInteractions: { enabled: false } },
  findAccount: (_context, sub) => ({
    accountId: sub,
    claims: () => ({ sub, ...(accounts[sub] ?? accounts.publisher) }),
  }),
});

// The login page takes an account's name, and grants the requested scopes.
provider.use(async (context, next) => {
  if (!context.path.startsWith("/interaction/")) return next();
  const { req, res } = context;
  const { params } = await provider.interactionDetails(req, res);
  if (context.method === "GET") {
    context.body = '<!doctype html><form method="post"><input name="account"><button>OK</button>';
    return;
  }
  const accountId = new URLSearchParams(await text(req)).get("account");
  let result = { error: "access_denied", error_description: "the person cancelled" };
  if (accountId) {
    const grant = new provider.Grant({ accountId, clientId: params.client_id });
    grant.addOIDCScope(params.scope);
    result = { login: { accountId }, consent: { grantId: await grant.save() } };
  }
  context.status = 303;
  context.redirect(await provider.interactionResult(req, res, result));
});

provider.use(async (context, next) => {
  await next();
  if (context.path === "/token" && context.body?.id_token) {
    context.body.id_token = alter(context.body.id_token);
  } else if (context.path === "/jwks") {
    context.body = { keys: [...context.body.keys, ...addedKeys] };
  }
});

provider.listen(Number(port), "127.0.0.1", () => console.log("ready"));
