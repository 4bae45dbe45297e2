// Signs a plan with a person's own key. The hash is computed here from the text that is shown, and no secret is sent.
import type { PlanSignature } from '#lib/api/types.ts';
import { createPasskey, getPasskey } from '#lib/auth/passkey.ts';
import { fromBase64Url, toBase64Url } from '#lib/base64url.ts';

const KEY_FILE = /^vigil-approval-secret:([\w-]{43})$/;
/** What precedes the seed of an Ed25519 key in PKCS #8 (RFC 8410). */
const PKCS8_HEADER = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];
/** ES256, EdDSA and RS256. */
const ALGORITHMS = [-7, -8, -257];

const random = () => toBase64Url(crypto.getRandomValues(new Uint8Array(32)));

function digest(plan: string): Promise<ArrayBuffer> {
  if (!isSecureContext) throw new Error('Browsers sign only on HTTPS pages. Use `vigil act approve` instead.');
  return crypto.subtle.digest('SHA-256', new TextEncoder().encode(plan));
}

export async function signWithFile(plan: string, file: File): Promise<PlanSignature> {
  const hash = await digest(plan);
  const seed = KEY_FILE.exec((await file.slice(0, 1024).text()).trim())?.[1];
  if (!seed) throw new Error('This is not a key file from `vigil act key new`.');
  const pkcs8 = new Uint8Array([...PKCS8_HEADER, ...fromBase64Url(seed)]);
  const key = await crypto.subtle.importKey('pkcs8', pkcs8, 'Ed25519', true, ['sign']);
  const { x } = await crypto.subtle.exportKey('jwk', key);
  return { kind: 'key', key: `ed25519:${x}`, signature: toBase64Url(await crypto.subtle.sign('Ed25519', key, hash)) };
}

/** The ids of those keys that are passkeys for this page's origin: `passkey:ALGORITHM:ID:KEY:ORIGIN`. */
export const passkeyIds = (keys: string[]) =>
  keys.filter((key) => key.startsWith('passkey:') && key.endsWith(`:${origin}`)).map((key) => key.split(':')[2]);

export async function signWithPasskey(plan: string, ids: string[]): Promise<PlanSignature> {
  const allowCredentials = ids.map((id) => ({ type: 'public-key', id }));
  return {
    kind: 'passkey',
    credential: await getPasskey({ challenge: toBase64Url(await digest(plan)), allowCredentials }),
  };
}

/**
 * Makes a passkey, and returns its lines for the executor's file. It is not the one for signing in, whose public key
 * would have to be taken from a node on trust.
 */
export async function newPasskey(name: string): Promise<string> {
  const label = `${name} (approves actions)`;
  const { id, response } = await createPasskey({
    challenge: random(),
    rp: { name: 'Vigil' },
    user: { id: random(), name: label, displayName: label },
    pubKeyCredParams: ALGORITHMS.map((alg) => ({ type: 'public-key', alg })),
  });
  const key = ['passkey', response.publicKeyAlgorithm, id, response.publicKey, origin].join(':');
  return `approvals:\n  approvers:\n    ${JSON.stringify(name)}: ${JSON.stringify([key])}`;
}
