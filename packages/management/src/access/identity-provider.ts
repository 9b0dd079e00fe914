/** The port to an identity provider that signs users in on its own pages (OAuth 2 authorization code flow with PKCE). */
import type { JsonObject } from '../http/request-body.ts'

export interface Grant {
  /** The access token, which takes the place of a password. */
  readonly token: string
  /** Undefined if the provider does not say when the token expires. */
  readonly endsAtMs: number | undefined
  /** The refresh token, if the provider issued one. */
  readonly renewal: string | undefined
  /** The console's origin, if the provider requires it in token requests. */
  readonly origin?: string | undefined
}

interface SignInRequest {
  readonly returnTo: string
  readonly state: string
  /** The PKCE code verifier. */
  readonly verifier: string
}

/** All methods reject with an error whose message may be logged. */
export interface IdentityProvider {
  /** The public settings, with the field names of RabbitMQ's `/api/auth`. */
  readonly facts: JsonObject
  /** Whether the provider may initiate a sign-in. Any other site can then sign a browser in with a token of its own. */
  readonly acceptsPostedTokens?: boolean
  /** The URL at which the browser signs in. */
  signInAddress(request: SignInRequest): Promise<string>
  /** `callback` is the query with which the browser returned. */
  grant(request: SignInRequest & { readonly callback: URLSearchParams }): Promise<Grant>
  renew(renewal: string, origin: Grant['origin']): Promise<Grant>
  /** The URL at which the browser signs out, if the provider has one. */
  signOutAddress(returnTo: string): Promise<string | undefined>
}
