/** Verifies that a token comes from one configured OAuth 2 provider: its signature and its `iss` claim. */
import { createPublicKey, createSecretKey, type KeyObject, type webcrypto } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { INLINE_KEY, type TokenProvider } from '@warren/config'
import { errorMessage } from '@warren/kernel'
import type { HttpClient } from '@warren/platform'
import { createLocalJWKSet, errors, type JSONWebKeySet, type JWTPayload, type JWTVerifyGetKey, jwtVerify } from 'jose'
import type { BackendDependencies } from '../contract/backend-dependencies.ts'
import { checkDiscovery, type Document, endpointOf, providerClient, RemoteDocument } from './remote-document.ts'

/** The provider's clock may be ahead of the node's, which puts `nbf` of a new token in the future. */
const CLOCK_SKEW_SECONDS = 300
/** Microsoft Entra ID names its tenant with this host in version 1 tokens, whichever endpoint issued them. */
const ENTRA_ISSUER = /^https:\/\/login\.microsoftonline\.com\/([^/]+)(?:\/v2\.0)?$/

export class TokenIssuer {
  readonly #config: TokenProvider
  readonly #staticKeys: ReadonlyMap<string, KeyObject>
  readonly #client: HttpClient
  readonly #discovery: RemoteDocument<Document>
  readonly #keySet: RemoteDocument<JWTVerifyGetKey>

  /** Throws an error for the operator when a file cannot be used. */
  constructor(config: TokenProvider, { clock, log }: Pick<BackendDependencies, 'clock' | 'log'>) {
    this.#config = config
    this.#staticKeys = new Map([...config.signingKeys].map(([id, key]) => [id, readKey(id, key)]))
    const client = providerClient(config.tls)
    this.#client = client
    this.#discovery = new RemoteDocument({
      clock,
      log,
      client,
      address: () => config.discoveryUrl ?? '',
      parse(document) {
        checkDiscovery(document, config.discoveryUrl ?? '', config.discoveryChecks)
        endpointOf(document, 'jwks_uri')
        return document
      },
    })
    this.#keySet = new RemoteDocument({
      clock,
      log,
      client,
      address: async () => config.keysUrl ?? endpointOf(await this.#discovery.get(), 'jwks_uri'),
      parse: (document) => createLocalJWKSet(document as unknown as JSONWebKeySet), // It validates the document.
    })
  }

  /** Returns the claims, or rejects with the reason. The caller checks `exp`, for which no clock skew is allowed. */
  async verify(token: string): Promise<JWTPayload> {
    const { algorithms } = this.#config
    // jose never accepts `none`, nor an algorithm that does not suit the type of the key.
    const options = { ...(algorithms && { algorithms: [...algorithms] }), clockTolerance: CLOCK_SKEW_SECONDS }
    const { payload } = await jwtVerify(token, this.#key, options)
    if (await this.#isIssuer(payload.iss)) return payload
    throw new Error(
      `its issuer is ${JSON.stringify(payload.iss)}, not the configured one (see auth_oauth2.verify_issuer)`,
    )
  }

  close(): void {
    this.#client.close()
  }

  readonly #key: JWTVerifyGetKey = async (given, token) => {
    const { defaultKey, keysUrl, discoveryUrl } = this.#config
    const id = given.kid ?? defaultKey
    const key = this.#staticKeys.get(id ?? '')
    if (key !== undefined) return key
    if (keysUrl === undefined && discoveryUrl === undefined) throw new Error('it is signed with an unknown key')
    const header = id === undefined ? given : { ...given, kid: id }
    try {
      return await (await this.#keySet.get())(header, token)
    } catch (error) {
      if (!(error instanceof errors.JWKSNoMatchingKey)) throw error
      return (await this.#keySet.reload())(header, token) // The provider may have rotated its keys.
    }
  }

  async #isIssuer(claim: unknown): Promise<boolean> {
    const { issuer, verifiesIssuer } = this.#config
    if (issuer === undefined || !verifiesIssuer) return true
    if (typeof claim !== 'string') return false
    const configured = issuer.replace(/\/$/, '')
    const forms = [
      configured,
      `${configured}/oauth/token`, // Cloud Foundry's UAA.
      configured.replace(ENTRA_ISSUER, 'https://sts.windows.net/$1'),
    ]
    // A provider that the node reaches by an internal address publishes its public name.
    return forms.includes(claim.replace(/\/$/, '')) || claim === (await this.#discovery.get())['issuer']
  }
}

/** `source` is a file name or an inline key. An inline key may be a secret, so errors do not quote it. */
function readKey(id: string, source: string): KeyObject {
  const isInline = INLINE_KEY.test(source)
  try {
    const text = isInline ? source : readFileSync(source, 'utf8')
    if (!text.trimStart().startsWith('{')) return createPublicKey(text)
    // UAA's format has a shared secret or a PEM key in `value`.
    const key = JSON.parse(text) as webcrypto.JsonWebKey & { readonly value?: string }
    if (key.kty === 'oct') return secretKey(Buffer.from(key.k ?? '', 'base64url'))
    if (key.kty === 'MAC') return secretKey(Buffer.from(key.value ?? ''))
    return key.value === undefined ? createPublicKey({ key, format: 'jwk' }) : createPublicKey(key.value)
  } catch (error) {
    const reason = error instanceof SyntaxError ? 'invalid JSON' : errorMessage(error)
    const expected = 'Expected a public key or certificate in PEM format, or a JSON Web Key'
    throw new Error(`auth_oauth2.signing_keys.${id}: ${isInline ? '' : `${source}: `}${reason}. ${expected}`)
  }
}

function secretKey(secret: Buffer): KeyObject {
  if (secret.length === 0) throw new Error('the shared secret is empty')
  return createSecretKey(secret)
}
