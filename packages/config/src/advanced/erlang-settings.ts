/**
 * Translates Erlang application settings, `{rabbit, [{heartbeat, 60}]}`, to the equivalent keys of `rabbitmq.conf`.
 * By default the names of nested property lists and maps are joined with dots, and the items of a list are numbered.
 * The tables below hold the exceptions.
 */

import { type ErlangTerm, isList, propertiesOf, showErlangTerm, textOf, tupleOf } from '../erlang/erlang-terms.ts'
import type { ConfigEntry } from '../file/config-files.ts'
import { isKnownKey } from '../rabbitmq/known-keys.ts'

export interface ErlangSetting {
  /** The file or variable that it comes from. */
  readonly place: string
  readonly application: string
  readonly name: string
  readonly value: ErlangTerm
}

interface Translation {
  readonly entries: readonly ConfigEntry[]
  /** Keys and key prefixes of `rabbitmq.conf` that the setting overrides as a whole. */
  readonly overrides: readonly string[]
}

type Pair = readonly [key: string, value: string]
/** Returns undefined if the value does not have the expected shape. */
type Converter = (key: string, value: ErlangTerm) => readonly Pair[] | undefined

/** The key prefix of each application. Those of other applications are their own names, which match no key. */
const PREFIXES: ReadonlyMap<string, string> = new Map([
  ['rabbit', ''],
  ['rabbitmq_amqp1_0', 'amqp1_0.'],
  ['rabbitmq_auth_backend_cache', 'auth_cache.'],
  ['rabbitmq_auth_backend_http', 'auth_http.'],
  ['rabbitmq_auth_backend_ldap', 'auth_ldap.'],
  ['rabbitmq_auth_backend_oauth2', 'auth_oauth2.'],
  ['rabbitmq_event_exchange', 'event_exchange.'],
  ['rabbitmq_management', 'management.'],
  ['rabbitmq_management_agent', 'management_agent.'],
  ['rabbitmq_mqtt', 'mqtt.'],
  ['rabbitmq_prometheus', 'prometheus.'],
  ['rabbitmq_shovel', 'shovel.'],
  ['rabbitmq_stomp', 'stomp.'],
  ['rabbitmq_stream', 'stream.'],
  ['rabbitmq_trust_store', 'trust_store.'],
  ['rabbitmq_web_amqp', 'web_amqp.'],
  ['rabbitmq_web_dispatch', 'http_dispatch.'],
  ['rabbitmq_web_mqtt', 'web_mqtt.'],
  ['rabbitmq_web_stomp', 'web_stomp.'],
])

/** Applied to a key each time it gains a name; the first pattern that matches wins. */
const RENAMES: readonly (readonly [RegExp, string])[] = [
  [/^((?:mqtt|stomp|stream|management|prometheus)\.|)(tcp|ssl)_listeners$/, '$1listeners.$2'],
  [/^(\w+\.|)num_(tcp|ssl)_acceptors$/, '$1num_acceptors.$2'],
  [/^stomp\.default_user\.login$/, 'stomp.default_user'],
  [/^stomp\.default_user\.passcode$/, 'stomp.default_pass'],
  [/^(web_\w+)\.cowboy_ws_opts$/, '$1.ws_opts'],
  [/^cluster_nodes$/, 'cluster_formation.classic_config.nodes'],
  [/^cluster_formation\.peer_discovery_(dns|k8s)$/, 'cluster_formation.$1'],
  [/^cluster_formation\.(k8s|node_cleanup)\.(?:k8s|cleanup)_/, 'cluster_formation.$1.'],
  [/^definitions\.local_path$/, 'definitions.local.path'],
  [/^definitions\.hashing_algorithm$/, 'definitions.hashing.algorithm'],
  [/^definitions\.url$/, 'definitions.https.url'],
  [/^(classic|quorum|stream)_queues_enabled$/, 'queue_types.$1.enabled'],
  [/^local_random_exchange_enabled$/, 'exchange_types.local_random.enabled'],
  [/^permit_deprecated_features$/, 'deprecated_features.permit'],
  [/^quorum_cluster_size$/, 'quorum_queue.initial_cluster_size'],
  [/^quorum_relaxed_checks_on_redeclaration$/, 'quorum_queue.property_equivalence.relaxed_checks_on_redeclaration'],
  [/^incoming_message_interceptors\.(\w+)$/, 'message_interceptors.incoming.$1.overwrite'],
  [/^product_(name|version)$/, 'product.$1'],
  [/^(default_policies\.operator\.(?:\\\.|[^.])+)\.(ha_\w+|queue_version)$/, '$1.classic_queues.$2'],
  [/^log\.categories$/, 'log'],
  [/^log\.(console|syslog|exchange|journald)\.enabled$|^log\.(file)\.file$/, 'log.$1$2'],
  [/^log_root$/, 'log.dir'],
  [/^(log\.\w+)\.(?:date|rotate_on_date)$/, '$1.rotation.date'],
  [/^(log\.\w+)\.(?:size|max_no_bytes)$/, '$1.rotation.size'],
  [/^(log\.\w+)\.(?:count|max_no_files)$/, '$1.rotation.count'],
  [/^(log\.\w+)\.compress(?:_on_rotate)?$/, '$1.rotation.compress'],
  [/^syslog\.app_name$/, 'log.syslog.identity'],
  [/^syslog\.(?:dest_)?(host|port|facility|protocol)$/, 'log.syslog.$1'],
  [/^quorum_queue_member_placement_tag$/, 'quorum_queue.member_placement_tag'],
  [/^log_levels\.(\w+)$/, 'log.$1.level'],
  [/^kernel\.net_ticktime$/, 'net_ticktime'],
  [/^kernel\.inet_dist_listen_(min|max)$/, 'distribution.listener.port_range.$1'],
  [/^kernel\.inet_dist_use_interface$/, 'distribution.listener.interface'],
  [/^(management|prometheus|web_\w+)\.(tcp|ssl)_config$/, '$1.$2'],
  [/^management\.listener\.cowboy_opts$/, 'management.listener.server'],
  [/^((?:management|prometheus)\.(?:tcp|ssl))\.(?:cowboy|ssl)_opts$/, '$1'],
  [/^management\.max_http_body_size$/, 'management.http.max_body_size'],
  [/^management\.hide_http_allow_header$/, 'management.http.hide_allow_header'],
  [/^management\.require_definition_json_extension$/, 'management.definitions.require_json_extension'],
  [/^management\.cors_(\w+)$/, 'management.cors.$1'],
  [/^management\.disable_management_stats$/, 'management.disable_stats'],
  [/^management\.content_security_policy$/, 'management.csp.policy'],
  [/^(management|web_\w+)\.strict_transport_security$/, '$1.hsts.policy'],
  [/^auth_ldap\.pool_size$/, 'auth_ldap.connection_pool_size'],
  [/^auth_ldap\.(\w+_access)_query$/, 'auth_ldap.queries.$1'],
  [/^auth_ldap\.tag_queries$/, 'auth_ldap.queries.tags'],
  [/^(auth_\w+)\.ssl_hostname_verification$/, '$1.ssl_options.hostname_verification'],
  [/\.server_name_indication$/, '.sni'],
  [/\.extra_scopes_source$/, '.additional_scopes_key'],
  [/^(auth_oauth2\b.*)\.key_config$/, '$1'],
  [
    /^auth_oauth2\.(peer_verification|verify|cacertfile|depth|hostname_verification|crl_check|fail_if_no_peer_cert)$/,
    'auth_oauth2.https.$1',
  ],
]

const CONVERTERS: readonly (readonly [RegExp, Converter])[] = [
  [/^(?:(?:mqtt|stomp|stream|management|prometheus)\.)?listeners\.(?:tcp|ssl)$/, listeners],
  [/^web_\w+\.(?:tcp|ssl)$/, (key, value) => whenEmpty(value, [`${key}.listener`, 'none'])],
  [/^stomp\.default_user$/, (key, value) => whenEmpty(value, [key, 'none'])],
  [/^(?:http_dispatch\.)?auth_backends$/, (key, value) => each(key, value, backend)],
  [/^auth_cache\.cached_backend$/, backend],
  [/^(?:loopback_users|default_user_tags)$/, names],
  [/^default_permissions$/, permissions],
  [/^default_users\..+\.tags$|\.ha_params$/, (key, value) => joined(key, value, ',')],
  [/^default_consumer_prefetch$/, prefetch],
  [/^disk_free_limit$/, (key, value) => threshold(key, value, 'absolute')],
  [/^vm_memory_high_watermark$/, (key, value) => threshold(key, value, 'relative')],
  [/^cluster_formation\.classic_config\.nodes$/, clusterNodes],
  [/^cluster_partition_handling$/, partitionHandling],
  [
    /^log\.(?:console|file|syslog|exchange)\.formatter$/,
    (key, value) => [[key, /json/.test(String(tupleOf(value)?.[0])) ? 'json' : 'plaintext']],
  ],
  [/^prometheus\.tcp$/, (key, value) => whenEmpty(value, [`${key}.port`, 'none'])],
  [/^log\.syslog\.protocol$/, (_, value) => fields('log.syslog', tupleOf(value), ['protocol', 'transport'])],
  [/tcp_listen_options\.linger$/, (key, value) => fields(key, tupleOf(value), ['on', 'timeout'])],
  [/\.(?:ip|interface|syslog\.host)$/, (key, value) => scalar(key, address(value))],
  [
    /\.ciphers$/,
    (key, value) => (typeof value === 'string' ? numbered(key, value.split(':')) : each(key, value, cipher)),
  ],
  [/\b(?:ssl_options|ssl_opts|ssl|https)\.(?:cert|key|dh)$/, derData],
  [/\.crl_cache$/, revocationDirectory],
  [/^auth_ldap\.queries\.\w+$/, (key, value) => [[key, showErlangTerm(value)]]],
  [/^auth_ldap\.\w+_bind$/, (key, value) => fields(key, tupleOf(value), ['user_dn', 'password'])],
  [/^auth_oauth2\b.*\.additional_scopes_key$|^management\b.*\.oauth_scopes$/, (key, value) => joined(key, value, ' ')],
  [/^auth_oauth2\b.*\.scope_aliases$/, scopeAliases],
  [/^auth_oauth2\b.*\.signing_keys\./, signingKey],
]

/** Keys for which the atoms `none` and `undefined` mean "not set". */
const OPTIONAL =
  /(?:^|\.)(?:load_definitions|(?:http|access)_log_dir|motd_file|(?:csp|hsts)\.policy|path_prefix|dn_lookup_(?:attribute|base)|group_lookup_base|user_bind_pattern|total_memory_available_override_value)$/

/** False if every setting of the application is ignored, whatever its value. */
export function readsApplication(application: string): boolean {
  return PREFIXES.has(application) || application === 'kernel'
}

export function translateErlangSetting({ place, application, name, value }: ErlangSetting): Translation {
  const entries: ConfigEntry[] = []
  const overrides: string[] = []
  const prefix = PREFIXES.get(application) ?? `${application}.`
  const visit = (written: string, erlangName: string, term: ErlangTerm, isTopLevel: boolean): void => {
    const key = renamed(written)
    // The keys below `key_config` sit directly below the application's prefix.
    const isFlattened = `${key}.` === prefix
    if (isTopLevel && !isFlattened) overrides.push(key)
    const pairs = CONVERTERS.find(([pattern]) => pattern.test(key))?.[1](key, term) ?? plainValue(key, term)
    const properties = pairs === undefined ? propertiesOf(withNamedRawOptions(key, term)) : []
    for (const pair of pairs ?? []) entries.push({ key: pair[0], value: pair[1], place, erlangName })
    for (const [inner, item] of properties ?? [])
      visit(`${key}.${escaped(inner)}`, `${erlangName}.${inner}`, item, isFlattened)
    if (properties === undefined) entries.push({ key, value: '', place, erlangName, isUntranslatable: true })
  }
  visit(prefix + name, `${application}.${name}`, value, true)
  return { entries, overrides }
}

/** `{raw, Level, Option, Value}` is not a property. As the flag `raw`, it is reported and the other options apply. */
function withNamedRawOptions(key: string, term: ErlangTerm): ErlangTerm {
  if (!key.endsWith('tcp_listen_options') || !isList(term)) return term
  return term.map((option) => (tupleOf(option)?.[0] === 'raw' ? 'raw' : option))
}

function renamed(key: string): string {
  const rename = RENAMES.find(([pattern]) => pattern.test(key))
  return rename === undefined ? key : key.replace(rename[0], rename[1])
}

function escaped(name: string): string {
  return name.replaceAll('.', '\\.')
}

/** A single value or a list of them. */
function plainValue(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  if (OPTIONAL.test(key) && (value === 'none' || value === 'undefined' || textOf(value) === '')) return []
  if (typeof value !== 'object') return scalar(key, value)
  if (!isList(value)) return undefined
  // The empty list is also the empty string, which must not leave the default user or password in force.
  if (value.length === 0 && /(?:^|\.)(?:default|anonymous_login)_(?:user|pass)$/.test(key)) return [[key, '']]
  if (value.length === 0) return isKnownKey(`${key}.1`) ? [[key, 'none']] : []
  if (value.every((item) => typeof item === 'number')) return scalar(key, value)
  return value.every((item) => typeof item === 'string') ? numbered(key, value) : undefined
}

function whenEmpty(value: ErlangTerm, pair: Pair): readonly Pair[] | undefined {
  return isList(value) && value.length === 0 ? [pair] : undefined
}

function scalar(key: string, value: ErlangTerm | undefined): readonly Pair[] | undefined {
  const text = textOf(value)
  return text === undefined ? undefined : [[key, text]]
}

function texts(value: ErlangTerm): readonly string[] | undefined {
  const items = (isList(value) ? value : [value]).map(textOf)
  return items.every((item) => item !== undefined) ? items : undefined
}

function joined(key: string, value: ErlangTerm, separator: string): readonly Pair[] | undefined {
  return scalar(key, texts(value)?.join(separator))
}

function numbered(key: string, values: readonly string[]): readonly Pair[] {
  return values.map((value, at) => [`${key}.${at + 1}`, value])
}

/** `[<<"guest">>]` is `key.guest = true`. */
function names(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  const all = texts(value)
  return all?.length === 0 ? [[key, 'none']] : all?.map((name) => [`${key}.${escaped(name)}`, 'true'])
}

/** Converts the items of a list under numbered keys. */
function each(key: string, value: ErlangTerm | undefined, convert: Converter): readonly Pair[] | undefined {
  if (!isList(value)) return undefined
  if (value.length === 0) return [[key, 'none']]
  const items = value.map((item, at) => convert(`${key}.${at + 1}`, item))
  return items.every((item) => item !== undefined) ? items.flat() : undefined
}

/** Gives the values the keys `key.name`, by position. */
function fields(
  key: string,
  values: readonly ErlangTerm[] | undefined,
  keys: readonly string[],
): readonly Pair[] | undefined {
  const all = values?.length === keys.length ? texts(values) : undefined
  return all?.map((value, at) => [`${key}.${keys[at]}`, value])
}

/** `[5672, {"127.0.0.1", 5673}, {{127, 0, 0, 1}, 5674, inet}, {local, "/run/amqp.sock", 0}]` */
function listeners(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  return each(key, value, (member, item) => {
    const [host, port] = tupleOf(item) ?? ['auto', item]
    if (textOf(host) === 'local' && textOf(port)?.includes('/') === true) return [[member, `unix:${textOf(port)}:0`]]
    const [ip, number] = [address(host), textOf(port)]
    if (ip === undefined || number === undefined) return undefined
    return [[member, ip === 'auto' ? number : `${ip}:${number}`]]
  })
}

/** A string, or a tuple of four or eight numbers. */
export function address(value: ErlangTerm | undefined): string | undefined {
  const parts = tupleOf(value)
  if (parts === undefined) return textOf(value)
  if (!parts.every((part) => typeof part === 'number')) return undefined
  return parts.length === 4 ? parts.join('.') : parts.map((part) => part.toString(16)).join(':')
}

/** `Backend`, `{Authn, Authz}` or `{Authn, [Authz]}` */
function backend(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  return typeof value === 'string' ? [[key, value]] : fields(key, tupleOf(value)?.flat(), ['authn', 'authz'])
}

function permissions(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  return fields(key, isList(value) ? value : undefined, ['configure', 'write', 'read'])
}

/** `{false, 250}`: whether the limit is for the whole channel, and the count. */
function prefetch(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  return fields(key, tupleOf(value), ['global', 'count'])
}

/** `0.4`, `{absolute, "2GB"}` or `{mem_relative, 1.0}`. `kind` is the meaning of a plain value. */
function threshold(key: string, value: ErlangTerm, kind: 'absolute' | 'relative'): readonly Pair[] | undefined {
  const [name, amount] = tupleOf(value) ?? [kind, value]
  return scalar(`${key}.${name === 'absolute' ? 'absolute' : 'relative'}`, amount)
}

/** `{['rabbit@a', 'rabbit@b'], disc}`, or only the list. */
function clusterNodes(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  const [nodes, type] = tupleOf(value) ?? [value]
  const members = each(key, nodes, scalar)
  return members && [...members, ...(scalar('cluster_formation.node_type', type) ?? [])]
}

/** `{pause_if_all_down, ['rabbit@a'], autoheal}` */
function partitionHandling(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  const [mode, nodes, recover] = tupleOf(value) ?? []
  const members = each(`${key}.pause_if_all_down.nodes`, nodes, scalar)
  if (typeof mode !== 'string' || members === undefined) return undefined
  return [[key, mode], ...members, ...(scalar(`${key}.pause_if_all_down.recover`, recover) ?? [])]
}

/** An OpenSSL name, `{KeyExchange, Cipher, Mac, Prf}` or the same as a map. */
function cipher(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  if (typeof value === 'string') return [[key, value]]
  const suite = new Map(propertiesOf(value))
  const parts = tupleOf(value) ?? ['key_exchange', 'cipher', 'mac', 'prf'].map((name) => suite.get(name) ?? '')
  const [exchange = '', algorithm = '', mac = '', prf = 'sha256'] = texts(parts) ?? []
  const digest = mac === 'aead' || mac === 'null' ? prf : mac
  if (exchange === 'any') return [[key, `TLS_${algorithm}_${digest}`.toUpperCase()]]
  const name = algorithm.replace(/^aes_(\d+)(?:_cbc)?/, 'aes$1')
  const words = [exchange === 'rsa' ? '' : exchange, name, /chacha|ccm/.test(name) ? '' : digest]
  return [[key, words.filter(Boolean).join('-').replaceAll('_', '-').toUpperCase()]]
}

/** `Der`, `[Der]` or `{KeyType, Der}`, in Base64. Such data is not valid UTF-8, so it has been read as Latin-1. */
function derData(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  const binaries = texts(tupleOf(value)?.[1] ?? value)
  return scalar(key, binaries?.map((binary) => Buffer.from(binary, 'latin1').toString('base64')).join(' '))
}

/** `{ssl_crl_hash_dir, {internal, [{dir, "/etc/rabbitmq/crl"}]}}` */
function revocationDirectory(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  const [module, cache] = tupleOf(value) ?? []
  const directory = new Map(propertiesOf(tupleOf(cache)?.[1])).get('dir')
  return module === 'ssl_crl_hash_dir' ? scalar(key.replace(/crl_cache$/, 'crl_sources.1.path'), directory) : undefined
}

/** `#{<<"admin">> => [<<"rabbitmq.tag:administrator">>]}`. The numbered keys allow any character in an alias. */
function scopeAliases(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  const aliases = propertiesOf(value)?.map(([alias, scopes]) => [alias, texts(scopes)?.join(' ') ?? scopes])
  return each(key, aliases, (member, alias) => fields(member, isList(alias) ? alias : undefined, ['alias', 'scope']))
}

/** `{pem, Text}`, `{pem_file, Path}`, `{json, Text}` or `{map, Jwk}`. A JWK becomes JSON text. */
function signingKey(key: string, value: ErlangTerm): readonly Pair[] | undefined {
  const [kind, content] = tupleOf(value) ?? []
  if (kind !== 'map') return scalar(key, textOf(content)?.trim())
  const jwk = propertiesOf(content)
  return jwk && [[key, JSON.stringify(Object.fromEntries(jwk))]]
}
