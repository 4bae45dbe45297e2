// A password and, once the node asks for it, a second factor: used to sign in and before changing either of them.
import { api, ApiError } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { getPasskey } from './passkey';

export type TotpOffer = Api.TotpOffer;
type Challenge = Api.SecondFactors & { passkey: PublicKeyCredentialRequestOptionsJSON | null };
type NextStep = Api.CredentialsRefused & { second_factor?: Challenge };

export class Credentials {
  password = $state('');
  code = $state('');
  /** The second factors that the account can answer with. */
  challenge = $state.raw<Challenge>();
  /** Set when the node requires a second factor and the account has none yet. */
  enrollment = $state.raw<TotpOffer>();

  /** Posts `body` with the credentials. Resolves to `undefined` when the node asks for another step. */
  async post<T>(path: string, body: object, withPasskey = false): Promise<T | undefined> {
    const options = withPasskey ? this.challenge?.passkey : null;
    const factor = options ? { passkey: await getPasskey(options) } : { code: this.code };
    try {
      return await api.post<T>(path, { ...body, password: this.password, ...factor }, { keep401: true });
    } catch (error) {
      const next = error instanceof ApiError ? (error.body as NextStep | undefined) : undefined;
      if (next?.second_factor || next?.totp) {
        this.challenge = next.second_factor;
        this.enrollment = next.totp;
        return undefined;
      }
      // A passkey challenge is valid once; sending the password again gets a new one.
      if (options) this.challenge = undefined;
      throw error;
    }
  }

  reset() {
    this.password = this.code = '';
    this.challenge = this.enrollment = undefined;
  }
}
