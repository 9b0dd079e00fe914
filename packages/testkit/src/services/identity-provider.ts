// An OpenID Connect provider with one user, who is already signed in and consents to every request.
import { createHash, randomUUID } from 'node:crypto'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'

const KEY = 'first'

interface ProviderWish {
  /** The id and secret of the only client. */
  readonly clientId: string
  readonly clientSecret?: string
}

type Pending = { readonly returnTo: string; readonly challenge: string }

export class TestIdentityProvider {
  /** The scope of the next tokens. */
  scope = 'rabbitmq.tag:administrator rabbitmq.read:*/* rabbitmq.write:*/* rabbitmq.configure:*/*'
  tokenSeconds = 600
  /** Like Microsoft Entra ID, the provider requires or forbids `Origin` in token requests, by the type of the client. */
  registration: 'single-page' | 'web' = 'web'
  /** An error to return instead of an authorization code. */
  refusal: string | undefined
  /** The requests in order, such as `GET /authorize` and `POST /token authorization_code`. */
  readonly asked: string[] = []
  readonly #wish: ProviderWish
  readonly #keys: Awaited<ReturnType<typeof generateKeyPair>>
  readonly #server: Server
  readonly #codes = new Map<string, Pending>()
  /** Each refresh token can be used once. */
  readonly #renewals = new Set<string>()

  private constructor(wish: ProviderWish, keys: Awaited<ReturnType<typeof generateKeyPair>>) {
    this.#wish = wish
    this.#keys = keys
    this.#server = createServer((request, response) => {
      this.#answer(request, response).catch((error: unknown) => {
        response.statusCode = 400
        response.end(JSON.stringify({ error: 'invalid_request', error_description: String(error) }))
      })
    })
  }

  static async open(wish: ProviderWish): Promise<TestIdentityProvider> {
    const provider = new TestIdentityProvider(wish, await generateKeyPair('ES256'))
    await new Promise<void>((listening) => provider.#server.listen(0, '127.0.0.1', listening))
    return provider
  }

  get address(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(request.url ?? '/', this.address)
    const { searchParams: query } = url
    const json = (value: unknown): void => void response.end(JSON.stringify(value))
    const goTo = (address: string | URL): void => void response.writeHead(302, { location: String(address) }).end()
    switch (url.pathname) {
      case '/.well-known/openid-configuration':
        return json({
          issuer: this.address,
          jwks_uri: `${this.address}/keys`,
          authorization_endpoint: `${this.address}/authorize`,
          token_endpoint: `${this.address}/token`,
          end_session_endpoint: `${this.address}/goodbye`,
        })
      case '/keys':
        return json({ keys: [{ ...(await exportJWK(this.#keys.publicKey)), kid: KEY, alg: 'ES256' }] })
      case '/authorize':
        this.asked.push('GET /authorize')
        return goTo(this.#authorized(query))
      case '/token': {
        let text = ''
        for await (const part of request) text += String(part)
        const form = new URLSearchParams(text)
        this.asked.push(`POST /token ${form.get('grant_type')}`)
        const isSinglePage = this.registration === 'single-page'
        if (isSinglePage !== (request.headers.origin !== undefined))
          throw new Error(isSinglePage ? 'AADSTS9002327' : 'AADSTS9002326')
        return json(await this.#token(form))
      }
      case '/goodbye':
        this.asked.push('GET /goodbye')
        return goTo(query.get('post_logout_redirect_uri') ?? '')
      default:
        response.statusCode = 404
        response.end()
    }
  }

  accessToken(): Promise<string> {
    return new SignJWT({ scope: this.scope })
      .setProtectedHeader({ alg: 'ES256', kid: KEY })
      .setIssuer(this.address)
      .setSubject('ann')
      .setAudience('rabbitmq')
      .setExpirationTime(Math.floor(Date.now() / 1000) + this.tokenSeconds)
      .sign(this.#keys.privateKey)
  }

  #authorized(query: URLSearchParams): URL {
    const returnTo = query.get('redirect_uri') ?? ''
    const answer = new URL(returnTo)
    if (query.get('client_id') !== this.#wish.clientId || query.get('response_type') !== 'code') throw new Error('who?')
    if (query.get('code_challenge_method') !== 'S256') throw new Error('this client has to use PKCE')
    answer.searchParams.set('state', query.get('state') ?? '')
    if (this.refusal !== undefined) {
      answer.searchParams.set('error', this.refusal)
      return answer
    }
    const code = randomUUID()
    this.#codes.set(code, { returnTo, challenge: query.get('code_challenge') ?? '' })
    answer.searchParams.set('code', code)
    return answer
  }

  async #token(form: URLSearchParams): Promise<object> {
    const { clientId, clientSecret = null } = this.#wish
    if (form.get('client_id') !== clientId || form.get('client_secret') !== clientSecret) throw new Error('who?')
    if (form.get('grant_type') === 'refresh_token') {
      if (!this.#renewals.delete(form.get('refresh_token') ?? '')) throw new Error('used before')
    } else {
      const code = form.get('code') ?? ''
      const pending = this.#codes.get(code)
      this.#codes.delete(code)
      const challenge = createHash('sha256')
        .update(form.get('code_verifier') ?? '')
        .digest('base64url')
      if (pending?.challenge !== challenge) throw new Error('the verifier is another one')
      if (pending.returnTo !== form.get('redirect_uri')) throw new Error('the address is another one')
    }
    const renewal = randomUUID()
    this.#renewals.add(renewal)
    return {
      access_token: await this.accessToken(),
      token_type: 'bearer',
      expires_in: Math.max(0, this.tokenSeconds),
      refresh_token: renewal,
    }
  }
}
