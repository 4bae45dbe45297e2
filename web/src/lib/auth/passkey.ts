// WebAuthn calls. The node sends and expects the JSON forms of options and credentials.
//
// Password managers answer in the browser's place, with objects whose methods (`toJSON`, `getPublicKey` and others) are
// missing or throw. So only the plain properties of a credential are read.
import { fromBase64Url, toBase64Url } from '#lib/base64url.ts';
import { readAttestation } from './attestation';

export const passkeysSupported = () => typeof PublicKeyCredential !== 'undefined' && 'credentials' in navigator;

export async function createPasskey(options: PublicKeyCredentialCreationOptionsJSON) {
  const publicKey = {
    ...options,
    challenge: fromBase64Url(options.challenge),
    user: { ...options.user, id: fromBase64Url(options.user.id) },
    excludeCredentials: descriptors(options.excludeCredentials),
  } as PublicKeyCredentialCreationOptions;
  const credential = await explained(navigator.credentials.create({ publicKey }));
  const { clientDataJSON, attestationObject } = credential.response as AuthenticatorAttestationResponse;
  const attested = await readAttestation(new Uint8Array(attestationObject));
  const response = {
    clientDataJSON: toBase64Url(clientDataJSON),
    authenticatorData: toBase64Url(attested.authenticatorData),
    publicKey: toBase64Url(attested.publicKey),
    publicKeyAlgorithm: attested.algorithm,
  };
  return { id: toBase64Url(credential.rawId), response };
}

export async function getPasskey(options: PublicKeyCredentialRequestOptionsJSON) {
  const publicKey = {
    ...options,
    challenge: fromBase64Url(options.challenge),
    allowCredentials: descriptors(options.allowCredentials),
  } as PublicKeyCredentialRequestOptions;
  const credential = await explained(navigator.credentials.get({ publicKey }));
  const { clientDataJSON, authenticatorData, signature } = credential.response as AuthenticatorAssertionResponse;
  const response = {
    clientDataJSON: toBase64Url(clientDataJSON),
    authenticatorData: toBase64Url(authenticatorData),
    signature: toBase64Url(signature),
  };
  return { id: toBase64Url(credential.rawId), response };
}

const descriptors = (all: PublicKeyCredentialDescriptorJSON[] = []) =>
  all.map(({ id }): PublicKeyCredentialDescriptor => ({ type: 'public-key', id: fromBase64Url(id) }));

const REASONS: Record<string, string> = {
  NotAllowedError: 'The passkey request was cancelled or timed out.',
  InvalidStateError: 'This device already holds a passkey for your account.',
  SecurityError: 'Passkeys work only at the public address of this node (web.public_url).',
};

async function explained(request: Promise<Credential | null>): Promise<PublicKeyCredential> {
  const credential = await request.catch((cause) => {
    const reason = cause instanceof Error ? REASONS[cause.name] : undefined;
    throw reason ? new Error(reason, { cause }) : cause;
  });
  if (!credential) throw new Error(REASONS.NotAllowedError);
  return credential as PublicKeyCredential;
}
