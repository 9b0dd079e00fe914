/** The `ldap` backend: RabbitMQ's keys `auth_ldap.*`. */
import { fail, ok } from '@warren/kernel'
import { type ErlangTerm, parseErlangTerm } from '../erlang/erlang-terms.ts'
import { type OutgoingTls, outgoingTlsOf, outgoingTlsSettings } from '../tls/outgoing-tls.ts'
import type { TlsDependencies } from '../tls/tls-options.ts'
import { HOST } from '../values/address.ts'
import { duration } from '../values/amount.ts'
import { family, optional, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, PORT, type SettingType, text, wholeNumber, withWords } from '../values/setting-type.ts'

const LDAP_PORT = 389
/** Stands for the name that a client logs in with. */
const USERNAME = '\u0024{username}'
const TIMEOUT_MS = 15_000
/** RabbitMQ's defaults. */
const POOL_SIZE = 64
const IDLE_MS = 300_000
const DAY_MS = 86_400_000

const DN = text('a distinguished name', 'ou=people,dc=example,dc=org')
const BIND: SettingType<'as_user' | 'anon'> = {
  right: 'as_user or anon',
  example: 'as_user',
  parse: (value) => (value === 'as_user' || value === 'anon' ? ok(value) : fail('unknown value')),
}
const QUERY: SettingType<ErlangTerm> = {
  right: 'an LDAP query, written as an Erlang term',
  example: '{in_group, "cn=brokers,ou=groups,dc=example,dc=org"}',
  parse(value) {
    const term = parseErlangTerm(`${value.replace(/\.\s*$/, '')}.`)
    return term === undefined ? fail('not an Erlang term') : ok(term)
  },
}
const constant = (allowed: boolean): ErlangTerm => ({ tuple: ['constant', String(allowed)] })

const bindSettings = (name: 'dn_lookup_bind' | 'other_bind', what: string) => ({
  // In advanced.config this key holds a DN and a password, which may be copied here by mistake.
  kind: single({ key: `auth_ldap.${name}`, type: BIND, default: 'as_user' as const, text: what, isSecret: true }),
  user: optional({
    key: `auth_ldap.${name}.user_dn`,
    type: DN,
    text: 'The DN of a service account to bind as instead.',
  }),
  password: optional({
    key: `auth_ldap.${name}.password`,
    type: text('a password', 'secret'),
    text: 'The password of the service account.',
    isSecret: true,
  }),
})
const LOOKUP_BIND = bindSettings('dn_lookup_bind', 'How to bind when looking up the DN of a user.')
const OTHER_BIND = bindSettings('other_bind', 'How to bind when running the queries.')
const query = (name: string, text: string, preset: ErlangTerm, defaultText: string) =>
  single<ErlangTerm>({ key: `auth_ldap.queries.${name}`, type: QUERY, default: preset, defaultText, text })
const EVERYBODY = '`{constant, true}`'

export const LDAP_SETTINGS = {
  ldapServers: family({
    key: 'auth_ldap.servers',
    memberName: 'number',
    type: HOST,
    defaultText: 'none; the `ldap` backend needs one',
    text: 'The LDAP servers. If one is unreachable or silent, the next is tried.',
  }),
  ldapPort: single({ key: 'auth_ldap.port', type: PORT, default: LDAP_PORT, text: 'The port of the LDAP servers.' }),
  ldapUsesTls: single({
    key: 'auth_ldap.use_ssl',
    type: BOOLEAN,
    default: false,
    text: 'Whether to connect with TLS (LDAPS, usually on port 636).',
  }),
  ldapStartsTls: single({
    key: 'auth_ldap.use_starttls',
    type: BOOLEAN,
    default: false,
    text: 'Whether to upgrade each connection with StartTLS.',
  }),
  ldapTimeoutMs: single({
    key: 'auth_ldap.timeout',
    type: withWords(duration('ms', 1, DAY_MS, TIMEOUT_MS), { infinity: 60_000 }),
    default: TIMEOUT_MS,
    text: 'The timeout of each request. A login that times out is refused.',
  }),
  ldapPoolSize: single({
    key: 'auth_ldap.connection_pool_size',
    type: wholeNumber(1, 10_000, POOL_SIZE),
    default: POOL_SIZE,
    text: 'The maximum number of connections from one node to each LDAP server.',
  }),
  ldapIdleMs: single({
    key: 'auth_ldap.idle_timeout',
    type: withWords(duration('ms', 0, DAY_MS, IDLE_MS), { infinity: DAY_MS }),
    default: IDLE_MS,
    text: 'How long an unused connection stays open. 0 closes each connection after use.',
  }),
  ldapUserPattern: single({
    key: 'auth_ldap.user_dn_pattern',
    type: text('a pattern', `cn=${USERNAME},ou=people,dc=example,dc=org`),
    default: USERNAME,
    text: 'The DN of a user or, with `dn_lookup_attribute`, the value of that attribute.',
  }),
  ldapBindPattern: optional({
    key: 'auth_ldap.user_bind_pattern',
    type: text('a pattern', `${USERNAME}@example.org`),
    defaultText: '`user_dn_pattern`',
    text: 'The name that a user binds with, if it is not the DN.',
  }),
  ldapLookupAttribute: optional({
    key: 'auth_ldap.dn_lookup_attribute',
    type: text('the name of an attribute', 'userPrincipalName'),
    defaultText: 'none: the pattern gives the DN',
    text: 'The attribute by which the DN of a user is looked up.',
  }),
  ldapLookupBase: optional({
    key: 'auth_ldap.dn_lookup_base',
    type: DN,
    text: 'The search base for the DN of a user.',
  }),
  ldapLookupBind: LOOKUP_BIND.kind,
  ldapLookupUser: LOOKUP_BIND.user,
  ldapLookupPassword: LOOKUP_BIND.password,
  ldapOtherBind: OTHER_BIND.kind,
  ldapOtherUser: OTHER_BIND.user,
  ldapOtherPassword: OTHER_BIND.password,
  ldapGroupBase: optional({
    key: 'auth_ldap.group_lookup_base',
    type: DN,
    defaultText: 'dn_lookup_base',
    text: 'The search base for groups in `in_group_nested`.',
  }),
  ldapTags: query(
    'tags',
    'The tags of users: `[{administrator, {in_group, "cn=admins,ou=groups,dc=example,dc=org"}}]`.',
    [],
    'no tags',
  ),
  ldapVhostQuery: query('vhost_access', 'Decides access to a virtual host.', constant(true), EVERYBODY),
  ldapResourceQuery: query('resource_access', 'Decides access to a queue or exchange.', constant(true), EVERYBODY),
  ldapTopicQuery: query(
    'topic_access',
    'Decides access to a routing key of a topic exchange.',
    constant(true),
    EVERYBODY,
  ),
  ...outgoingTlsSettings('ldapTls', 'auth_ldap.ssl_options'),
}

/** `as_user` binds with the credentials of the user. */
export type LdapBind = 'as_user' | 'anon' | { readonly dn: string; readonly password: string }

export interface LdapConfig {
  readonly urls: readonly string[]
  readonly startsTls: boolean
  readonly timeoutMs: number
  readonly poolSize: number
  readonly idleMs: number
  readonly userPattern: string
  readonly bindPattern: string | undefined
  readonly lookup: { readonly attribute: string; readonly base: string; readonly bind: LdapBind } | undefined
  readonly otherBind: LdapBind
  readonly groupBase: string
  readonly queries: Readonly<Record<'tags' | 'vhost' | 'resource' | 'topic', ErlangTerm>>
  readonly tls: OutgoingTls
}

/** Missing keys are a problem only if the backend is used. */
export function ldapOf(
  values: ValuesOf<typeof LDAP_SETTINGS>,
  dependencies: TlsDependencies & { readonly isUsed: boolean },
): LdapConfig {
  const { isUsed, problems } = dependencies
  const servers = [...(values.ldapServers?.values() ?? [])]
  if (isUsed && servers.length === 0) problems.push('auth_backends: ldap needs auth_ldap.servers.1')
  const [attribute, base, groupBase] = [values.ldapLookupAttribute, values.ldapLookupBase, values.ldapGroupBase].map(
    (value) => (value === 'none' ? undefined : value),
  )
  if (attribute !== undefined && base === undefined)
    problems.push('auth_ldap.dn_lookup_attribute needs auth_ldap.dn_lookup_base')
  const bind = (kind: 'as_user' | 'anon', dn: string | undefined, password = ''): LdapBind =>
    dn === undefined ? kind : { dn, password }
  const lookupBind = bind(values.ldapLookupBind, values.ldapLookupUser, values.ldapLookupPassword)
  const scheme = values.ldapUsesTls ? 'ldaps' : 'ldap'
  return Object.freeze({
    urls: servers.map((host) => `${scheme}://${host.includes(':') ? `[${host}]` : host}:${values.ldapPort}`),
    startsTls: values.ldapStartsTls,
    timeoutMs: values.ldapTimeoutMs,
    poolSize: values.ldapPoolSize,
    idleMs: values.ldapIdleMs,
    userPattern: values.ldapUserPattern,
    bindPattern: values.ldapBindPattern,
    lookup: attribute === undefined || base === undefined ? undefined : { attribute, base, bind: lookupBind },
    otherBind: bind(values.ldapOtherBind, values.ldapOtherUser, values.ldapOtherPassword),
    groupBase: groupBase ?? base ?? '',
    queries: Object.freeze({
      tags: values.ldapTags,
      vhost: values.ldapVhostQuery,
      resource: values.ldapResourceQuery,
      topic: values.ldapTopicQuery,
    }),
    tls: outgoingTlsOf('ldapTls', 'auth_ldap.ssl_options', values, dependencies),
  })
}
