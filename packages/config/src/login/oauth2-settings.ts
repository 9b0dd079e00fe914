/** The `oauth2` backend: RabbitMQ's keys `auth_oauth2.*`. */
import { fail, ok } from '@warren/kernel'
import { isKnownKey } from '../rabbitmq/known-keys.ts'
import { type OutgoingTls, outgoingTlsOf, outgoingTlsSettings } from '../tls/outgoing-tls.ts'
import type { TlsDependencies } from '../tls/tls-options.ts'
import { family, optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf, type SettingType, text } from '../values/setting-type.ts'
import { KeyGroup } from './key-group.ts'

export const ADDRESS: SettingType<string> = {
  right: 'a URL that begins with https:// or http://',
  example: 'https://login.example.org/keys',
  parse: (value) => (/^https?:$/.test(URL.parse(value)?.protocol ?? '') ? ok(value) : fail('invalid URL')),
}
/** RabbitMQ's documentation writes the empty prefix as two quotes. */
const PREFIX: SettingType<string> = {
  right: 'any text',
  example: 'rabbitmq.',
  parse: (value) => ok(value === "''" ? '' : value),
}
export const ANY: SettingType<string> = { right: 'any text', example: 'rabbitmq', parse: ok }
const PATTERN_SYNTAX = oneOf({ wildcard: 'wildcard' }, 'wildcard')
/** `advanced.config` holds keys inline, as PEM or as a JSON Web Key. */
export const INLINE_KEY = /^\s*(?:-----BEGIN|\{)/
export const DISCOVERY_PATH = '.well-known/openid-configuration'
/** Ignoring these would trust the system's CAs in place of the listed ones. */
const UNSUPPORTED_TRUST = /\.https\.cacerts\./
const ENDPOINTS = ['authorization_endpoint', 'token_endpoint', 'end_session_endpoint'] as const

type Oauth2Values = ValuesOf<typeof OAUTH2_SETTINGS>

const endpoint = (name: (typeof ENDPOINTS)[number], use: string) =>
  optional({ key: `auth_oauth2.${name}`, type: ADDRESS, defaultText: 'from the discovery document', text: use })

export const OAUTH2_SETTINGS = {
  resourceServerId: optional({
    key: 'auth_oauth2.resource_server_id',
    type: text('a name', 'rabbitmq'),
    defaultText: 'none; the `oauth2` backend needs this key or `resource_servers`',
    text: 'The name of the cluster in tokens. It must be in their audience, and is the default prefix of scopes.',
  }),
  resourceServerType: optional({
    key: 'auth_oauth2.resource_server_type',
    type: text('a name', 'rabbitmq'),
    text: 'The `type` of the entries in the `authorization_details` claim (Rich Authorization Requests) that grant permissions.',
  }),
  resourceServers: family({
    key: 'auth_oauth2.resource_servers',
    memberName: 'name.option',
    type: ANY,
    text: 'Further audiences. Each has the options `id`, `oauth_provider_id`, `scope_prefix`, `additional_scopes_key`, `scope_aliases`, `preferred_username_claims`, `resource_server_type`, `verify_aud` and `require_exp`, which default to the top-level keys.',
  }),
  userClaims: family({
    key: 'auth_oauth2.preferred_username_claims',
    memberName: 'number',
    type: text('the name of a claim', 'user_name'),
    text: 'Claims to take the username from. The first one present is used; `sub` and `client_id` are tried last.',
  }),
  verifiesAudience: single({
    key: 'auth_oauth2.verify_aud',
    type: BOOLEAN,
    default: true,
    text: 'Whether the `aud` claim must include the resource server ID.',
  }),
  requiresExpiry: single({
    key: 'auth_oauth2.require_exp',
    type: BOOLEAN,
    default: true,
    text: 'Whether tokens without an `exp` claim are refused.',
  }),
  scopePrefix: optional({
    key: 'auth_oauth2.scope_prefix',
    type: PREFIX,
    defaultText: 'the resource server ID followed by a dot',
    text: 'Only scopes with this prefix are used.',
  }),
  scopesKeys: optional({
    key: 'auth_oauth2.additional_scopes_key',
    type: text('names of claims', 'roles'),
    text: 'Claims besides `scope` that contain scopes, separated by spaces. `a.b` names a nested claim.',
  }),
  scopeAliases: family({
    key: 'auth_oauth2.scope_aliases',
    memberName: 'alias',
    type: text('scopes, separated by spaces', 'rabbitmq.read:*/*'),
    text: 'Maps a scope or role to other scopes: `auth_oauth2.scope_aliases.developer = rabbitmq.tag:management rabbitmq.read:*/*`.',
  }),
  scopePatternSyntax: single({
    key: 'auth_oauth2.scope_pattern_syntax',
    type: PATTERN_SYNTAX,
    default: 'wildcard' as const,
    text: 'The syntax of patterns in scopes. Regular expressions are not supported.',
  }),
  issuer: optional({
    key: 'auth_oauth2.issuer',
    type: ADDRESS,
    text: 'The URL of the OAuth 2 provider. Its discovery document says where the signing keys are.',
  }),
  verifiesIssuer: single({
    key: 'auth_oauth2.verify_issuer',
    type: BOOLEAN,
    default: true,
    text: 'Whether the `iss` claim must be the configured issuer or the one in its discovery document. RabbitMQ does not check the claim.',
  }),
  checksDiscoveredIssuer: single({
    key: 'auth_oauth2.discovery.verify_issuer',
    type: BOOLEAN,
    default: false,
    text: "Whether a discovery document is refused unless its `issuer` is an HTTPS URL below which the document was found. RabbitMQ 4.4's default is true.",
  }),
  checksDiscoveredEndpoints: single({
    key: 'auth_oauth2.discovery.verify_https_endpoints',
    type: BOOLEAN,
    default: false,
    text: "Whether a discovery document is refused if it names keys or endpoints without HTTPS. RabbitMQ 4.4's default is true.",
  }),
  discoveryPath: single({
    key: 'auth_oauth2.discovery_endpoint_path',
    type: text('a path', DISCOVERY_PATH),
    default: DISCOVERY_PATH,
    text: 'The path of the discovery document below the issuer.',
  }),
  discoveryParameters: family({
    key: 'auth_oauth2.discovery_endpoint_params',
    memberName: 'name',
    type: ANY,
    text: 'Query parameters of the request for the discovery document.',
  }),
  authorizationEndpoint: endpoint('authorization_endpoint', 'Where the console sends a browser to sign in.'),
  tokenEndpoint: endpoint('token_endpoint', 'Where the node requests tokens for the console.'),
  endSessionEndpoint: endpoint('end_session_endpoint', 'Where the console sends a browser to sign out.'),
  tokenProviders: family({
    key: 'auth_oauth2.oauth_providers',
    ignores: (member) => /^[^.]+\.https\.(?:hostname_verification|secure_renegotiate)$/.test(member),
    memberName: 'name.option',
    type: ANY,
    text: 'Further providers. Each has the options `issuer`, `jwks_uri`, `signing_keys`, `default_key`, `algorithms`, `discovery.*`, `https.*` and the endpoint options, as at the top level.',
  }),
  defaultTokenProvider: optional({
    key: 'auth_oauth2.default_oauth_provider',
    type: text('the name of a provider', 'keycloak'),
    defaultText: 'the provider that the top-level keys describe',
    text: 'The provider of every resource server that has no `oauth_provider_id`.',
  }),
  keysUrl: optional({
    key: 'auth_oauth2.jwks_url',
    aliases: ['auth_oauth2.jwks_uri'],
    type: ADDRESS,
    defaultText: 'from the discovery document',
    text: 'The URL of the signing keys (JWKS). It is fetched every ten minutes, and when a token names an unknown key.',
  }),
  signingKeys: family({
    key: 'auth_oauth2.signing_keys',
    memberName: 'id',
    type: text('a file name', '/etc/warren/token-key.pem'),
    text: 'Files with signing keys (PEM or JWK), by key ID. Inline keys from `advanced.config` work too.',
  }),
  defaultKey: optional({
    key: 'auth_oauth2.default_key',
    type: text('the ID of a key', 'id1'),
    text: 'The key for tokens that have no `kid` header.',
  }),
  algorithms: family({
    key: 'auth_oauth2.algorithms',
    memberName: 'number',
    type: text('the name of an algorithm', 'RS256'),
    defaultText: 'every algorithm that suits the key',
    text: 'The accepted signing algorithms.',
  }),
  ...outgoingTlsSettings('oauth2Tls', 'auth_oauth2.https'),
}

/** The optional checks of a provider's discovery document. */
export interface DiscoveryChecks {
  readonly issuer: boolean
  readonly httpsEndpoints: boolean
}

export interface TokenProvider {
  readonly issuer: string | undefined
  readonly verifiesIssuer: boolean
  /** Undefined if there is no issuer. */
  readonly discoveryUrl: string | undefined
  readonly discoveryChecks: DiscoveryChecks
  readonly keysUrl: string | undefined
  /** File names or inline keys, by key ID. */
  readonly signingKeys: ReadonlyMap<string, string>
  readonly defaultKey: string | undefined
  /** Undefined means every algorithm that suits the key. */
  readonly algorithms: readonly string[] | undefined
  /** These override the fields of the same name in the discovery document. */
  readonly endpoints: Readonly<Record<string, string>>
  readonly tls: OutgoingTls
}

export interface ResourceServer {
  readonly id: string
  readonly type: string | undefined
  readonly scopePrefix: string
  readonly scopesKeys: readonly string[]
  readonly scopeAliases: ReadonlyMap<string, readonly string[]>
  readonly userClaims: readonly string[]
  readonly verifiesAudience: boolean
  readonly requiresExpiry: boolean
  readonly provider: TokenProvider
}

export interface Oauth2Config {
  /** The one of `auth_oauth2.resource_server_id` is first. */
  readonly resourceServers: readonly ResourceServer[]
  /** The provider of resource servers that name none. */
  readonly defaultProvider: TokenProvider
}

interface Dependencies extends TlsDependencies {
  /** Missing keys are a problem only if the backend is used. */
  readonly isUsed: boolean
}

export function oauth2Of(values: Oauth2Values, dependencies: Dependencies): Oauth2Config {
  const { isUsed, problems } = dependencies
  const groups = (key: string, members: ReadonlyMap<string, string> | undefined): ReadonlyMap<string, KeyGroup> => {
    for (const member of members?.keys() ?? []) {
      // The name of an alias or a key may contain dots.
      const known = member.replace(/\.(scope_aliases|signing_keys)\..+/, '.$1.name')
      if (UNSUPPORTED_TRUST.test(member)) problems.push(`${key}.${member} is not supported. Use https.cacertfile`)
      if (!isKnownKey(`${key}.${known}`)) problems.push(`${key}.${member}: unknown key. CONFIG.md lists all keys.`)
    }
    return KeyGroup.byName(key, members, problems)
  }
  const providers = new Map<string | undefined, TokenProvider>([[undefined, rootProvider(values, dependencies)]])
  for (const [name, group] of groups('auth_oauth2.oauth_providers', values.tokenProviders)) {
    providers.set(name, namedProvider(group, values, dependencies))
  }
  const providerNamed = (name = values.defaultTokenProvider): TokenProvider => {
    const provider = providers.get(name)
    if (provider === undefined) problems.push(`auth_oauth2.oauth_providers.${name} is used but not configured`)
    return provider ?? rootProvider(values, dependencies)
  }
  const servers = [...groups('auth_oauth2.resource_servers', values.resourceServers)]
  if (values.resourceServerId !== undefined) servers.unshift([values.resourceServerId, KeyGroup.EMPTY])
  const resourceServers = servers.map(([name, group]) =>
    resourceServer(name, group, values, providerNamed(group.get('oauth_provider_id', ANY))),
  )
  if (isUsed && servers.length === 0) problems.push('auth_backends: oauth2 needs auth_oauth2.resource_server_id')
  if (isUsed && !resourceServers.every(({ provider }) => hasKeys(provider))) {
    problems.push('auth_backends: oauth2 needs auth_oauth2.issuer, auth_oauth2.jwks_url or auth_oauth2.signing_keys')
  }
  return Object.freeze({ resourceServers, defaultProvider: providerNamed() })
}

function hasKeys({ issuer, keysUrl, signingKeys }: TokenProvider): boolean {
  return issuer !== undefined || keysUrl !== undefined || signingKeys.size > 0
}

function resourceServer(name: string, group: KeyGroup, values: Oauth2Values, provider: TokenProvider): ResourceServer {
  const id = group.get('id', ANY) ?? name
  group.get('scope_pattern_syntax', PATTERN_SYNTAX)
  return {
    id,
    type: group.get('resource_server_type', ANY) ?? values.resourceServerType,
    scopePrefix: group.get('scope_prefix', PREFIX) ?? values.scopePrefix ?? `${id}.`,
    scopesKeys: words(group.get('additional_scopes_key', ANY) ?? values.scopesKeys ?? ''),
    scopeAliases: aliasesOf(group.family('scope_aliases') ?? values.scopeAliases ?? new Map()),
    userClaims: inOrder(group.family('preferred_username_claims') ?? values.userClaims) ?? [],
    verifiesAudience: group.get('verify_aud', BOOLEAN) ?? values.verifiesAudience,
    requiresExpiry: group.get('require_exp', BOOLEAN) ?? values.requiresExpiry,
    provider,
  }
}

function rootProvider(values: Oauth2Values, dependencies: Dependencies): TokenProvider {
  return {
    issuer: values.issuer,
    verifiesIssuer: values.verifiesIssuer,
    discoveryUrl: discoveryUrl(values.issuer, values.discoveryPath, values.discoveryParameters),
    discoveryChecks: { issuer: values.checksDiscoveredIssuer, httpsEndpoints: values.checksDiscoveredEndpoints },
    keysUrl: values.keysUrl,
    signingKeys: signingKeysOf(values.signingKeys, dependencies.absolute),
    defaultKey: values.defaultKey,
    algorithms: inOrder(values.algorithms),
    endpoints: endpointsOf([values.authorizationEndpoint, values.tokenEndpoint, values.endSessionEndpoint]),
    tls: outgoingTlsOf('oauth2Tls', 'auth_oauth2.https', values, dependencies),
  }
}

function namedProvider(group: KeyGroup, values: Oauth2Values, dependencies: Dependencies): TokenProvider {
  const tlsKey = `${group.key}.https`
  const issuer = group.get('issuer', ADDRESS)
  const path = group.get('discovery_endpoint_path', ANY) ?? DISCOVERY_PATH
  return {
    issuer,
    verifiesIssuer: values.verifiesIssuer,
    discoveryUrl: discoveryUrl(issuer, path, group.family('discovery_endpoint_params')),
    discoveryChecks: {
      issuer: group.get('discovery.verify_issuer', BOOLEAN) ?? values.checksDiscoveredIssuer,
      httpsEndpoints: group.get('discovery.verify_https_endpoints', BOOLEAN) ?? values.checksDiscoveredEndpoints,
    },
    keysUrl: group.get('jwks_uri', ADDRESS),
    signingKeys: signingKeysOf(group.family('signing_keys'), dependencies.absolute),
    defaultKey: group.get('default_key', ANY),
    algorithms: inOrder(group.family('algorithms')),
    endpoints: endpointsOf(ENDPOINTS.map((name) => group.get(name, ADDRESS))),
    tls: outgoingTlsOf(
      'tls',
      tlsKey,
      group.values(outgoingTlsSettings('tls', tlsKey), dependencies.warnings),
      dependencies,
    ),
  }
}

function signingKeysOf(
  given: ReadonlyMap<string, string> | undefined,
  absolute: (file: string) => string,
): ReadonlyMap<string, string> {
  return new Map([...(given ?? [])].map(([id, key]) => [id, INLINE_KEY.test(key) ? key : absolute(key)]))
}

export function discoveryUrl(
  issuer: string | undefined,
  path: string,
  parameters?: ReadonlyMap<string, string>,
): string | undefined {
  if (issuer === undefined) return undefined
  const url = new URL(issuer)
  url.pathname = `${url.pathname.replace(/\/$/, '')}/${path.replace(/^\//, '')}`
  for (const [name, value] of parameters ?? []) url.searchParams.set(name, value)
  return url.href
}

/** `addresses` are in the order of ENDPOINTS. */
function endpointsOf(addresses: readonly (string | undefined)[]): Readonly<Record<string, string>> {
  return Object.fromEntries(
    addresses.flatMap((address, at) => (address === undefined ? [] : [[ENDPOINTS[at], address]])),
  )
}

/** Orders the members of a family by their numbers, not by their lines in the file. */
function inOrder(members: ReadonlyMap<string, string> | undefined): readonly string[] | undefined {
  return members && [...members].sort(([left], [right]) => Number(left) - Number(right)).map(([, value]) => value)
}

/** Accepts `alias = scopes`, and `1.alias = ...` together with `1.scope = ...`. */
function aliasesOf(given: ReadonlyMap<string, string>): ReadonlyMap<string, readonly string[]> {
  const aliases = new Map<string, readonly string[]>()
  for (const [name, value] of given) {
    const [, number] = /^(\d+)\.(?:alias|scope)$/.exec(name) ?? []
    if (number === undefined) aliases.set(name, words(value))
    else aliases.set(given.get(`${number}.alias`) ?? number, words(given.get(`${number}.scope`) ?? ''))
  }
  return aliases
}

function words(text: string): readonly string[] {
  return text.split(/\s+/).filter((word) => word !== '')
}
