/** The console's OpenID Connect client: the authorization code flow with PKCE (RFC 6749, 7636), and refresh tokens. */

import type { SingleSignOnConfig } from '@warren/config'
import { type Clock, errorMessage, type Log } from '@warren/kernel'
import type { Grant, IdentityProvider } from '@warren/management'
import { LRUCache } from 'lru-cache'
import * as oauth from 'oauth4webapi'
import { checkDiscovery, endpointOf, providerClient, RemoteDocument } from './remote-document.ts'

/** A browser sends several requests at once, and a provider may accept each refresh token only once. */
const RENEWALS = { max: 1_000, ttl: 60_000 }
const REASON_LENGTH_MAX = 300
/** Applies to the ID token, which accompanies the access token. */
const CLOCK_SKEW_SECONDS = 300
/**
 * Microsoft Entra ID requires an `Origin` header in the token requests of a single-page application, which is how
 * RabbitMQ's guide registers the console, and forbids it for other applications. These are its error codes.
 */
const ORIGIN_REQUIRED = 'AADSTS9002327'
const ORIGIN_FORBIDDEN = 'AADSTS9002326'
const ENTRA_ID = /^https:\/\/(?:login\.microsoftonline\.(?:com|us)|[\w-]+\.(?:ciamlogin|b2clogin)\.com)\//

export class Oauth2Provider implements IdentityProvider {
  readonly facts: IdentityProvider['facts']
  readonly acceptsPostedTokens: boolean
  readonly #config: SingleSignOnConfig
  readonly #clock: Clock
  readonly #log: Log
  readonly #client: oauth.Client
  readonly #authentication: oauth.ClientAuth
  readonly #requestOptions: oauth.TokenEndpointRequestOptions
  readonly #server: RemoteDocument<oauth.AuthorizationServer>
  readonly #renewals = new LRUCache<string, Promise<Grant>>(RENEWALS)
  /** A guess from the configuration, until the provider corrects it. */
  #sendsOrigin: boolean

  /** Throws an error for the operator when a file cannot be used. */
  constructor(config: SingleSignOnConfig, { clock, log }: { readonly clock: Clock; readonly log: Log }) {
    const { clientId, clientSecret } = config
    this.#config = config
    this.acceptsPostedTokens = config.acceptsPostedTokens
    this.#clock = clock
    this.#log = log
    this.#client = { client_id: clientId, [oauth.clockTolerance]: CLOCK_SKEW_SECONDS }
    this.#authentication = clientSecret === undefined ? oauth.None() : oauth.ClientSecretPost(clientSecret)
    this.#sendsOrigin = clientSecret === undefined && ENTRA_ID.test(config.provider)
    const client = providerClient(config.tls)
    this.#requestOptions = {
      additionalParameters: [...config.tokenParameters],
      [oauth.allowInsecureRequests]: true, // The operator chooses the scheme of the provider's URL.
      async [oauth.customFetch](address, { body, headers: { origin } }) {
        const { status, text } = await client.request(address, {
          body,
          headers: origin === undefined ? {} : { origin },
        })
        return new Response(text, { status, headers: { 'content-type': 'application/json' } })
      },
    }
    this.#server = new RemoteDocument({
      clock,
      log,
      client,
      address: () => config.metadata,
      parse(document) {
        checkDiscovery(document, config.metadata, config.discoveryChecks)
        // The published issuer may differ from the configured URL, as it does behind a proxy.
        const server = { issuer: config.provider, ...document, ...config.endpoints }
        endpointOf(server, 'authorization_endpoint')
        endpointOf(server, 'token_endpoint')
        return server
      },
    })
    this.facts = Object.freeze({
      oauth_enabled: true,
      oauth_client_id: clientId,
      oauth_provider_url: config.provider,
      ...(config.label ? { oauth_label: config.label } : {}),
      oauth_scopes: config.scopes,
      oauth_disable_basic_auth: config.hidesPasswordForm,
    })
  }

  async signInAddress(request: Parameters<IdentityProvider['signInAddress']>[0]): Promise<string> {
    const { clientId, scopes, parameters, provider } = this.#config
    if (clientId === '') return provider
    const address = new URL(endpointOf(await this.#server.get(), 'authorization_endpoint'))
    const own = {
      response_type: 'code',
      client_id: clientId,
      redirect_uri: request.returnTo,
      scope: scopes,
      state: request.state,
      code_challenge: await oauth.calculatePKCECodeChallenge(request.verifier),
      code_challenge_method: 'S256',
    }
    for (const [name, value] of [...parameters, ...Object.entries(own)]) address.searchParams.set(name, value)
    return address.href
  }

  async grant({ callback, returnTo, state, verifier }: Parameters<IdentityProvider['grant']>[0]): Promise<Grant> {
    const redeem = (sendsOrigin: boolean): Promise<Grant> =>
      this.#requestToken(sendsOrigin ? new URL(returnTo).origin : undefined, async (server, options) => {
        const response = await oauth.authorizationCodeGrantRequest(
          server,
          this.#client,
          this.#authentication,
          oauth.validateAuthResponse(server, this.#client, callback, state),
          returnTo,
          verifier,
          options,
        )
        return oauth.processAuthorizationCodeResponse(server, this.#client, response)
      })
    const sendsOrigin = this.#sendsOrigin
    try {
      return await redeem(sendsOrigin)
    } catch (error) {
      if (!hasCodeInEntraText(error, sendsOrigin ? ORIGIN_FORBIDDEN : ORIGIN_REQUIRED)) throw error
      this.#sendsOrigin = !sendsOrigin
      return redeem(!sendsOrigin)
    }
  }

  renew(renewal: string, origin: Grant['origin']): Promise<Grant> {
    const known = this.#renewals.get(renewal)
    if (known !== undefined) return known
    const renewed = this.#requestToken(origin, async (server, options) => {
      const response = await oauth.refreshTokenGrantRequest(
        server,
        this.#client,
        this.#authentication,
        renewal,
        options,
      )
      return oauth.processRefreshTokenResponse(server, this.#client, response)
    })
    this.#renewals.set(renewal, renewed)
    renewed.catch((error: unknown) => {
      this.#log.warn('could not refresh the token of a console session', { reason: errorMessage(error) })
    })
    return renewed
  }

  async signOutAddress(returnTo: string): Promise<string | undefined> {
    if (this.#config.clientId === '') return undefined
    const server = await this.#server.get()
    if (server.end_session_endpoint === undefined) return undefined
    const address = new URL(endpointOf(server, 'end_session_endpoint'))
    address.searchParams.set('client_id', this.#config.clientId)
    address.searchParams.set('post_logout_redirect_uri', returnTo)
    return address.href
  }

  async #requestToken(
    origin: Grant['origin'],
    request: (
      server: oauth.AuthorizationServer,
      options: oauth.TokenEndpointRequestOptions,
    ) => Promise<oauth.TokenEndpointResponse>,
  ): Promise<Grant> {
    const options = { ...this.#requestOptions, headers: origin === undefined ? {} : { origin } }
    const response = await request(await this.#server.get(), options).catch((error: unknown) => {
      // The library's error is not passed on as the cause, because it holds the response and so perhaps a token.
      const isRefusal = error instanceof oauth.ResponseBodyError
      const reason = isRefusal ? `${error.error} ${error.error_description ?? ''}`.trim() : errorMessage(error)
      throw new Error(`the token request failed: ${reason.slice(0, REASON_LENGTH_MAX)}`)
    })
    const { access_token: token, expires_in: seconds = 0, refresh_token: renewal } = response
    return { token, endsAtMs: seconds > 0 ? this.#clock.wallMs() + seconds * 1_000 : undefined, renewal, origin }
  }
}

/** Microsoft Entra ID gives its own code in the description of an OAuth 2 error. */
function hasCodeInEntraText(error: unknown, code: string): boolean {
  return errorMessage(error).includes(code)
}
