// Takes the public key of a new passkey from its attestation object, which every authenticator provides.
import { toBase64Url } from '#lib/base64url.ts';

type Cbor = number | string | Uint8Array | Cbor[] | Map<Cbor, Cbor>;

/** The authenticator data has a host hash, flags, a counter and a model id before the length of the credential's id. */
const ID_LENGTH_AT = 32 + 1 + 4 + 16;
/** What precedes an Ed25519 key in a SubjectPublicKeyInfo (RFC 8410). Some browsers cannot import such keys. */
const ED25519_HEADER = [0x30, 0x2a, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 3, 0x21, 0];
/** The label of a COSE key's algorithm, and its values (RFC 9053, RFC 8812). */
const [ALGORITHM, ES256, EDDSA, RS256] = [3, -7, -8, -257];

const unreadable = () => new Error('The new passkey cannot be read. Try another authenticator.');

/** Returns the authenticator data, the COSE number of the algorithm, and the key as a SubjectPublicKeyInfo. */
export async function readAttestation(attestationObject: Uint8Array) {
  const authenticatorData = asBytes(readMap(attestationObject).get('authData'));
  const idLength = authenticatorData[ID_LENGTH_AT] * 256 + authenticatorData[ID_LENGTH_AT + 1];
  const key = readMap(authenticatorData.subarray(ID_LENGTH_AT + 2 + idLength));
  return { authenticatorData, algorithm: Number(key.get(ALGORITHM)), publicKey: await toKeyInfo(key) };
}

async function toKeyInfo(key: Map<Cbor, Cbor>): Promise<Uint8Array> {
  const part = (label: number) => toBase64Url(asBytes(key.get(label)));
  switch (key.get(ALGORITHM)) {
    case ES256:
      return convert({ kty: 'EC', crv: 'P-256', x: part(-2), y: part(-3) }, { name: 'ECDSA', namedCurve: 'P-256' });
    case RS256:
      return convert({ kty: 'RSA', n: part(-1), e: part(-2) }, { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' });
    case EDDSA:
      return new Uint8Array([...ED25519_HEADER, ...asBytes(key.get(-2))]);
    default:
      throw unreadable();
  }
}

async function convert(key: JsonWebKey, algorithm: EcKeyImportParams | RsaHashedImportParams) {
  const imported = await crypto.subtle.importKey('jwk', key, algorithm, true, ['verify']);
  return new Uint8Array(await crypto.subtle.exportKey('spki', imported));
}

function asBytes(value: Cbor | undefined): Uint8Array {
  if (value instanceof Uint8Array) return value;
  throw unreadable();
}

/** Reads the map at the start of `bytes`, in the subset of CBOR that WebAuthn allows: no tags, and definite lengths. */
function readMap(bytes: Uint8Array): Map<Cbor, Cbor> {
  let at = 0;
  function take(count: number): Uint8Array {
    if (at + count > bytes.length) throw unreadable();
    at += count;
    return bytes.subarray(at - count, at);
  }
  function read(): Cbor {
    const [first] = take(1);
    const short = first & 31;
    if (short > 27) throw unreadable();
    const argument = short < 24 ? short : take(1 << (short - 24)).reduce((sum, byte) => sum * 256 + byte, 0);
    switch (first >> 5) {
      case 1:
        return -1 - argument;
      case 2:
        return take(argument);
      case 3:
        return new TextDecoder().decode(take(argument));
      case 4:
        return Array.from({ length: argument }, read);
      case 5:
        return new Map(Array.from({ length: argument }, (): [Cbor, Cbor] => [read(), read()]));
      default:
        return argument;
    }
  }
  const value = read();
  if (value instanceof Map) return value;
  throw unreadable();
}
