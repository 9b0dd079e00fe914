/** Single sign-on for the console: RabbitMQ's keys `management.oauth_*`. */

import { isKnownKey } from '../rabbitmq/known-keys.ts'
import type { OutgoingTls } from '../tls/outgoing-tls.ts'
import { type Findings, family, optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, oneOf, text } from '../values/setting-type.ts'
import { KeyGroup } from './key-group.ts'
import {
  ADDRESS,
  ANY,
  DISCOVERY_PATH,
  type DiscoveryChecks,
  discoveryUrl,
  type Oauth2Config,
} from './oauth2-settings.ts'

const RESOURCES = 'management.oauth_resource_servers'
const RESOURCE_OPTION =
  /^[^.]+\.(?:id|label|disabled|oauth_(?:client_id|client_secret|provider_url|metadata_url|scopes|initiated_logon_type|(?:authorization|token)_endpoint_params\..+))$/
const PARAMETER = text('a text', 'rabbitmq')

export const SINGLE_SIGN_ON_SETTINGS = {
  isSingleSignOn: single({
    key: 'management.oauth_enabled',
    aliases: ['management.enable_uaa'],
    type: BOOLEAN,
    default: false,
    text: 'Whether users sign in to the console through an OAuth 2 provider. This needs the `oauth2` backend.',
  }),
  signOnClientId: optional({
    key: 'management.oauth_client_id',
    aliases: ['management.uaa_client_id'],
    type: text('a name', 'rabbitmq-console'),
    defaultText: 'none; single sign-on needs one',
    text: 'The client ID of the console at the provider.',
  }),
  signOnClientSecret: optional({
    key: 'management.oauth_client_secret',
    aliases: ['management.uaa_client_secret'],
    type: text('a secret', 'secret'),
    text: 'The client secret, if the provider requires one. It is never sent to the browser.',
    isSecret: true,
  }),
  signOnProvider: optional({
    key: 'management.oauth_provider_url',
    aliases: ['management.uaa_location'],
    type: ADDRESS,
    defaultText: '`auth_oauth2.issuer`',
    text: 'The URL of the provider. Both the node and browsers must be able to reach it.',
  }),
  signOnMetadata: optional({
    key: 'management.oauth_metadata_url',
    type: ADDRESS,
    defaultText: 'the URL of the provider followed by `/.well-known/openid-configuration`',
    text: 'The URL of the discovery document.',
  }),
  signOnInitiator: single({
    key: 'management.oauth_initiated_logon_type',
    type: oneOf({ sp_initiated: 'sp_initiated', idp_initiated: 'idp_initiated' }, 'idp_initiated'),
    default: 'sp_initiated',
    isLenient: true,
    text: "With `idp_initiated`, a portal can sign a user in by posting the form field `access_token` to `/login`. Without a client ID, the console's sign-in button then leads to `management.oauth_provider_url`.",
  }),
  signOnScopes: single({
    key: 'management.oauth_scopes',
    type: text('scopes, separated by spaces', 'openid profile'),
    default: 'openid profile',
    text: 'The scopes to request: `openid profile rabbitmq.tag:administrator`.',
  }),
  hidesPasswordForm: single({
    key: 'management.oauth_disable_basic_auth',
    type: BOOLEAN,
    default: true,
    text: 'With single sign-on: whether the console hides its username and password form.',
  }),
  signOnParameters: family({
    key: 'management.oauth_authorization_endpoint_params',
    memberName: 'name',
    type: PARAMETER,
    text: 'Additional parameters of the authorization request. `audience` defaults to the resource server ID.',
  }),
  signOnTokenParameters: family({
    key: 'management.oauth_token_endpoint_params',
    memberName: 'name',
    type: PARAMETER,
    text: 'Additional parameters of the token request.',
  }),
  signOnResources: family({
    key: RESOURCES,
    ignores: (member) => !RESOURCE_OPTION.test(member),
    memberName: 'name.option',
    type: ANY,
    text: 'Options for one resource server: `id`, `label`, `disabled`, and `oauth_client_id`, `oauth_client_secret`, `oauth_provider_url`, `oauth_metadata_url`, `oauth_scopes`, `oauth_initiated_logon_type` and `oauth_*_endpoint_params`, which override the top-level keys. The console signs in to the first of these that is not disabled.',
  }),
}

export interface SingleSignOnConfig {
  /** Empty if only the provider can initiate a sign-in. */
  readonly clientId: string
  readonly acceptsPostedTokens: boolean
  /** Names the provider on the sign-in page. */
  readonly label?: string | undefined
  readonly clientSecret: string | undefined
  readonly provider: string
  readonly metadata: string
  readonly scopes: string
  readonly hidesPasswordForm: boolean
  readonly parameters: ReadonlyMap<string, string>
  readonly tokenParameters: ReadonlyMap<string, string>
  /** These override the fields of the same name in the discovery document. */
  readonly endpoints: Readonly<Record<string, string>>
  readonly discoveryChecks: DiscoveryChecks
  readonly tls: OutgoingTls
}

interface Dependencies extends Findings {
  readonly oauth2: Oauth2Config
  /** The HTTP API uses the `oauth2` backend. */
  readonly takesTokens: boolean
}

/** Returns undefined if single sign-on is off. */
export function singleSignOnOf(
  values: ValuesOf<typeof SINGLE_SIGN_ON_SETTINGS> & { readonly refusesHttpPasswords: boolean },
  dependencies: Dependencies,
): SingleSignOnConfig | undefined {
  const { oauth2, takesTokens, warnings } = dependencies
  const resource = values.isSingleSignOn ? chosenResource(values, dependencies) : undefined
  if (resource === undefined) return undefined
  const { id, options } = resource
  const server = oauth2.resourceServers.find((one) => one.id === id)
  const {
    issuer,
    discoveryUrl: issuerMetadata,
    discoveryChecks,
    endpoints,
    tls,
  } = server?.provider ?? oauth2.defaultProvider
  const initiator = options.get('oauth_initiated_logon_type', ANY) ?? values.signOnInitiator
  const acceptsPostedTokens = initiator === 'idp_initiated'
  const clientId =
    options.get('oauth_client_id', ANY) ?? values.signOnClientId ?? (acceptsPostedTokens ? '' : undefined)
  const provider = options.get('oauth_provider_url', ADDRESS) ?? values.signOnProvider ?? issuer
  const providerMetadata = provider === issuer ? issuerMetadata : discoveryUrl(provider, DISCOVERY_PATH)
  if (clientId === undefined || provider === undefined || providerMetadata === undefined) {
    const missing = clientId === undefined ? 'management.oauth_client_id' : 'management.oauth_provider_url'
    warnings.push(`management.oauth_enabled: single sign-on is off because ${missing} is missing`)
    return undefined
  }
  if (!takesTokens)
    warnings.push(
      'management.oauth_enabled: tokens are refused unless auth_backends includes oauth2, or http_dispatch.auth_backends if that is set',
    )
  // Without an audience Auth0 issues an opaque token, which no backend can verify.
  const audience = id === undefined ? [] : [['audience', id] as const]
  const parameters = options.family('oauth_authorization_endpoint_params') ?? values.signOnParameters ?? []
  return Object.freeze({
    clientId,
    acceptsPostedTokens,
    label: options.get('label', ANY),
    clientSecret: options.get('oauth_client_secret', ANY) ?? values.signOnClientSecret,
    provider,
    metadata: options.get('oauth_metadata_url', ADDRESS) ?? values.signOnMetadata ?? providerMetadata,
    scopes: options.get('oauth_scopes', ANY) ?? values.signOnScopes,
    hidesPasswordForm: values.hidesPasswordForm || values.refusesHttpPasswords,
    parameters: new Map([...audience, ...parameters]),
    tokenParameters:
      options.family('oauth_token_endpoint_params') ?? values.signOnTokenParameters ?? new Map<string, string>(),
    endpoints,
    discoveryChecks,
    tls,
  })
}

/** The resource server that the console signs in to. Undefined if all are disabled. */
function chosenResource(
  values: ValuesOf<typeof SINGLE_SIGN_ON_SETTINGS>,
  { oauth2, problems, warnings }: Dependencies,
): { readonly id: string | undefined; readonly options: KeyGroup } | undefined {
  for (const member of values.signOnResources?.keys() ?? []) {
    // Only `advanced.config` has `index`, which orders the servers in RabbitMQ's sign-in form.
    const isKnown =
      isKnownKey(`${RESOURCES}.${member.replace(/(_params)\..+/, '$1.name')}`) || member.endsWith('.index')
    if (!isKnown) problems.push(`${RESOURCES}.${member}: unknown key. CONFIG.md lists all keys.`)
  }
  const groups = KeyGroup.byName(RESOURCES, values.signOnResources, problems)
  const resources = new Map([...groups].map(([name, options]) => [options.get('id', ANY) ?? name, options]))
  for (const { id } of oauth2.resourceServers) if (!resources.has(id)) resources.set(id, KeyGroup.EMPTY)
  if (resources.size === 0) return { id: undefined, options: KeyGroup.EMPTY }
  const [first, ...others] = [...resources].filter(([, options]) => options.get('disabled', BOOLEAN) !== true)
  if (first === undefined) return undefined
  const [id, options] = first
  if (groups.size > 0 && others.length > 0) warnings.push(`${RESOURCES}: the console signs in only to "${id}"`)
  return { id, options }
}
