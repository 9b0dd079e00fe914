/**
 * Decides what happens to RabbitMQ settings that Warren does not implement. Most only cause a warning. The node refuses
 * to start if ignoring one would admit a client that RabbitMQ refuses, or would lift a limit.
 */
import type { Config } from './config.ts'
import type { ConfigEntry } from './file/config-files.ts'
import { usesAnywhere } from './login/backend-settings.ts'
import { withDependencies } from './rabbitmq/built-in-plugins.ts'
import { FIXED_LIMITS } from './rabbitmq/fixed-limits.ts'
import { DIFFERENCES } from './rabbitmq/ignored-keys.ts'
import type { Findings } from './values/setting.ts'

interface Hazard {
  readonly key: RegExp
  /** The keys, for the reference page. */
  readonly settings: string
  /** Values that restrict nothing. Absent: every value is a restriction. */
  readonly harmless?: RegExp
  /** Absent: the restriction applies to every configuration. */
  readonly applies?: (config: Config, key: string, value: string) => boolean
  /** Existing installations can have the Erlang form of the setting, so that form only causes a warning. */
  readonly allowsErlangForm?: true
  /** Completes "ignoring it would ...". */
  readonly consequence: string
}

const OFF = /^(?:false|off)$/i

export const HAZARDS: readonly Hazard[] = [
  {
    key: /\.(?:verify_fun|cacerts|partial_chain|sni_fun|crl_check|crl_cache|crl_sources|psk_identity)(?:\.|$)/,
    harmless: OFF,
    applies: isInUse,
    settings: 'TLS options such as `verify_fun`, `cacerts` and `partial_chain`',
    consequence: 'accept certificates that it rejects',
  },
  {
    key: /^(?:ssl_options|(?:management|prometheus|web_\w+)\.ssl)\.peer_verification$/,
    harmless: /^verify_none$/,
    applies: isInUse,
    settings: '`peer_verification` of a listener',
    consequence: 'accept clients without checking their certificates. Set verify instead',
  },
  {
    key: /^amqp_client\.ssl_options\.(?:cacerts|verify_fun|partial_chain)(?:\.|$)/,
    harmless: OFF,
    settings: '`cacerts`, `verify_fun` and `partial_chain` in `amqp_client.ssl_options`',
    consequence: 'let shovels and federation links connect to brokers that it rejects. Set cacertfile instead',
  },
  {
    key: /^trust_store\./,
    applies: ({ clientTls }) => clientTls !== undefined,
    settings: '`trust_store.*`',
    consequence: 'accept client certificates that are not in the trust store',
  },
  {
    key: /^erl\.-(?:proto_dist|ssl_dist_opt|ssl_dist_optfile)$/,
    harmless: /^inet6?_tcp$/,
    applies: ({ interNodeTls }) => interNodeTls === undefined,
    settings: '`-proto_dist inet_tls`, `-ssl_dist_optfile`',
    consequence: 'accept nodes without a certificate. Set cluster.ssl_options.cacertfile, certfile and keyfile',
  },
  {
    key: /^erl\.-(?:config|args_file)$/,
    settings: '`-config`, `-args_file`',
    consequence: 'skip the settings in that file. Move them to advanced.config',
  },
  {
    key: /^(?:tcp_listen_options\.(?:ip|ifaddr|bind_to_device)|kernel\.inet_dist_listen_options\.(?:ip|ifaddr))$/,
    settings: '`ip` in `tcp_listen_options`',
    harmless: /^(?:0\.0\.0\.0|0(?::0){7})$/,
    consequence: 'listen on other interfaces. Give the address in listeners.tcp or distribution.listener.interface',
  },
  {
    key: /^definitions\.(?:import_backend|https\.url)$/,
    settings: '`definitions.https.url`, `definitions.import_backend = https`',
    consequence: 'create the default user in place of the imported users. Download the file and set load_definitions',
  },
  {
    key: /^prevent_startup_if_node_was_reset$/,
    harmless: OFF,
    settings: '`prevent_startup_if_node_was_reset`',
    consequence: 'let a node that lost its data start with the default user',
  },
  {
    key: /^(?:management|prometheus)\.(?:tcp|ssl|listener)\b.*\.max_connections$/,
    harmless: /^infinity$/,
    settings: '`max_connections` of HTTP listeners',
    consequence: 'lift a connection limit',
  },
  {
    key: /^(?:mqtt|stomp|stream)\.(?:tcp|ssl)_listen_options\.(?:ip|ifaddr|bind_to_device)$/,
    settings: '`ip` in the `tcp_listen_options` of MQTT, STOMP and streams',
    harmless: /^(?:0\.0\.0\.0|0(?::0){7})$/,
    consequence: 'listen on other interfaces. Give the address with the port of the listener',
  },
  {
    key: /^web_\w+\.(?:tcp|ssl)\.max_connections$/,
    harmless: /^infinity$/,
    settings: '`max_connections` of one WebSocket listener',
    consequence: 'lift a connection limit. Set max_connections of the plugin',
  },
  {
    key: /^(?:mqtt\.)?message_interceptors\b/,
    settings: 'message interceptors other than those listed under Keys',
    consequence: 'leave messages without the values that consumers expect, and let publishers set them',
  },
  {
    key: /^stream\.(?:initial_frame_max|max_\w+)$/,
    harmless: /^infinity$/,
    settings: '`stream.initial_frame_max`, `stream.max_uncompressed_sub_entry_batch_size`',
    consequence: 'lift a limit',
  },
  ...FIXED_LIMITS.map(
    ({ key, name, rabbitmqDefault, subject }): Hazard => ({
      key,
      settings: `\`${name}\` below ${rabbitmqDefault} in \`rabbitmq.conf\``,
      harmless: /^infinity$/,
      applies: (_config, _key, value) => !(Number(value) >= rabbitmqDefault),
      allowsErlangForm: true,
      consequence: `lift a limit on ${subject}. Remove the key, or set at least RabbitMQ's default, ${rabbitmqDefault}`,
    }),
  ),
]

/**
 * `ignored`: the entries that match no setting. A hazard of a protocol plugin that is off does not prevent the start. It
 * is added to `pluginRefusals`, so that the plugin cannot be enabled later.
 */
export function reportUnsupported(
  ignored: readonly ConfigEntry[],
  config: Config,
  findings: Findings,
  pluginRefusals: Map<string, string>,
): void {
  /** By the name of each setting: what the node does instead, if that is noticeable. */
  const names = new Map<string, string | undefined>()
  for (const { key, value, place, erlangName } of ignored) {
    if (key === 'inet_dist_listen_min' && Number(value) <= config.clusterPort) continue
    if (key === 'inet_dist_listen_max' && Number(value) >= config.clusterPort) continue
    const hazard = HAZARDS.find(
      (one) => one.key.test(key) && one.harmless?.test(value) !== true && one.applies?.(config, key, value) !== false,
    )
    const isRefused = hazard !== undefined && !(hazard.allowsErlangForm && erlangName !== undefined)
    const name = (erlangName ?? key).replace(/^erl\.(?=[-+])/, '')
    const problem = isRefused
      ? `${place}: ${name} is not supported, and ignoring it would ${hazard.consequence}`
      : undefined
    const plugin = `rabbitmq_${key.split('.')[0]}`
    if (problem !== undefined && !isOff(plugin, config)) findings.problems.push(problem)
    else {
      const difference = DIFFERENCES.find((one) => one.key.test(key))
      if (difference?.harmless?.test(value) !== true) names.set(name, difference?.instead)
      if (problem !== undefined) pluginRefusals.set(plugin, problem)
    }
  }
  for (const [instead, group] of Map.groupBy(names.keys(), (name) => names.get(name))) {
    if (instead !== undefined) findings.warnings.push(`RabbitMQ settings not applied: ${group.join(', ')}. ${instead}`)
    else findings.warnings.push(`RabbitMQ settings without effect on Warren: ${summarised(group).join(', ')}`)
  }
}

/** True for a protocol plugin that opens no listener at the start. */
function isOff(name: string, { plugins, pluginListeners }: Config): boolean {
  const listeners = pluginListeners.filter(({ plugin }) => plugin === name)
  return listeners.length > 0 && !listeners.some(({ isNamed }) => isNamed) && !withDependencies(plugins).includes(name)
}

/** True if the listener or authentication backend that the key belongs to is enabled. */
function isInUse(config: Config, key: string): boolean {
  const backend = (['ldap', 'http', 'oauth2'] as const).find((kind) => key.startsWith(`auth_${kind}.`))
  if (backend !== undefined) return usesAnywhere(config, backend)
  if (key.startsWith('ssl_options.')) return config.clientTls !== undefined
  if (key.startsWith('web_'))
    return config.pluginListeners.some(({ setting }) => setting === `${key.split('.')[0]}.ssl.port`)
  if (key.startsWith('management.')) return config.https !== undefined
  return key.startsWith('prometheus.') && config.metricsTls !== undefined
}

/** Shortens more than three keys with the same first name to `mqtt.* (12)`. */
function summarised(keys: Iterable<string>): readonly string[] {
  const groups = Map.groupBy(keys, (key) =>
    key.startsWith('rabbit.') ? key.split('.', 2).join('.') : key.split('.')[0],
  )
  return [...groups].flatMap(([group, members]) => (members.length > 3 ? [`${group}.* (${members.length})`] : members))
}
