// This file is the entry point `@warren/config/plugins`. It imports little, because ctl loads it at every start.
import { accessSync, constants, existsSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'
import { replaceFile } from '@warren/node-files'

export { findConfigFile, withNodeVariables } from './config-directory.ts'

/** The RabbitMQ plugins whose features are built into every node. They are always enabled. */
export interface BuiltInPlugin {
  readonly name: string
  readonly description: string
  /** In RabbitMQ it is enabled as a dependency of another plugin. */
  readonly isImplicit: boolean
  /** The configuration key that closes its port. */
  readonly portKey?: string
  /** The protocol plugin that is enabled together with this one. */
  readonly requires?: string
}

function plugin(name: string, description: string, portKey?: string): BuiltInPlugin {
  return { name: `rabbitmq_${name}`, description, isImplicit: false, ...(portKey === undefined ? {} : { portKey }) }
}

function dependency(name: string, description: string): BuiltInPlugin {
  return { ...plugin(name, description), isImplicit: true }
}

/** Sorted by name, as `rabbitmq-plugins list` shows them. */
export const BUILT_IN_PLUGINS: readonly BuiltInPlugin[] = [
  plugin('amqp1_0', 'AMQP 1.0 on the AMQP ports'),
  plugin('auth_backend_cache', 'Cache for authentication and authorisation backends'),
  plugin('auth_backend_http', 'HTTP authentication backend'),
  plugin('auth_backend_ldap', 'LDAP authentication backend'),
  plugin('auth_backend_oauth2', 'OAuth 2 authentication backend'),
  plugin('auth_mechanism_ssl', 'Authentication with client certificates (SASL EXTERNAL)'),
  plugin('consistent_hash_exchange', 'Exchange type x-consistent-hash'),
  plugin('delayed_message_exchange', 'Exchange type x-delayed-message'),
  dependency('exchange_federation', 'Exchange federation'),
  plugin('federation', 'Exchange and queue federation'),
  dependency('federation_common', 'Federation upstreams and links'),
  plugin('federation_management', 'Federation in the HTTP API'),
  plugin('management', 'HTTP API and web console', 'management.tcp.port'),
  dependency('management_agent', 'Node statistics for the HTTP API'),
  plugin('message_deduplication', 'Message deduplication in exchanges and queues'),
  dependency('peer_discovery_common', 'Peer discovery'),
  plugin('peer_discovery_k8s', 'Peer discovery for Kubernetes StatefulSets'),
  plugin('prometheus', 'Prometheus metrics', 'prometheus.tcp.port'),
  dependency('queue_federation', 'Queue federation'),
  plugin('random_exchange', 'Exchange type x-random'),
  plugin('recent_history_exchange', 'Exchange type x-recent-history'),
  plugin('shovel', 'Shovels'),
  plugin('shovel_management', 'Shovels in the HTTP API'),
  dependency('web_dispatch', 'HTTP server'),
]

/** Built in too, but off until `rabbitmq-plugins enable` turns it on for the whole cluster. */
export const EVENT_EXCHANGE_PLUGIN: BuiltInPlugin = plugin(
  'event_exchange',
  'Publishes broker events to amq.rabbitmq.event',
)

/** Built in too, but off until they are enabled on a node, because they open ports. */
export const PROTOCOL_PLUGINS: readonly BuiltInPlugin[] = [
  plugin('mqtt', 'MQTT 3.1, 3.1.1 and 5.0'),
  plugin('stomp', 'STOMP 1.0 to 1.2'),
  plugin('stream', 'The stream protocol'),
  { ...plugin('stream_management', 'Streams in the HTTP API'), requires: 'rabbitmq_stream' },
  plugin('web_amqp', 'AMQP 1.0 over WebSocket'),
  { ...plugin('web_mqtt', 'MQTT over WebSocket'), requires: 'rabbitmq_mqtt' },
  { ...plugin('web_stomp', 'STOMP over WebSocket'), requires: 'rabbitmq_stomp' },
]

/** The protocol plugins among `names`, and those that they require. */
export function withDependencies(names: readonly string[]): readonly string[] {
  const named = PROTOCOL_PLUGINS.filter(({ name }) => names.includes(name))
  return [...new Set(named.flatMap(({ name, requires }) => (requires === undefined ? name : [requires, name])))]
}

/** The protocol plugins among `names`, and those that require them. */
export function withDependents(names: readonly string[]): readonly string[] {
  const affected = PROTOCOL_PLUGINS.filter(
    ({ name, requires = name }) => names.includes(name) || names.includes(requires),
  )
  return affected.map(({ name }) => name)
}

/** Undefined if the text is not a list of names. */
export function parsePluginList(text: string): readonly string[] | undefined {
  const list = text.replaceAll(/%.*/g, '').trim()
  const isList = list === '' || /^\[\s*(?:'?\w+'?\s*(?:,\s*'?\w+'?\s*)*)?\]\s*\.$/.test(list)
  return isList ? (list.match(/\w+/g) ?? []) : undefined
}

/** A missing file lists no plugins. */
export function readPluginsFile(file: string): Result<readonly string[], string> {
  try {
    const names = parsePluginList(existsSync(file) ? readFileSync(file, 'utf8') : '')
    return names !== undefined ? ok(names) : fail(`${file} is not a list of plugins such as [rabbitmq_management].`)
  } catch (error) {
    return fail(`${file} cannot be read: ${errorMessage(error)}`)
  }
}

/** Keeps the other plugins in the file. Returns the names that were added or removed. */
export function changePluginsFile(
  file: string,
  enable: readonly string[],
  disable: readonly string[],
  write: (file: string, text: string) => void = writePluginsFile,
): Result<readonly string[], string> {
  const names = readPluginsFile(file)
  if (!names.ok) return names
  const added = [...new Set(enable)].filter((name) => !names.value.includes(name))
  const removed = disable.filter((name) => names.value.includes(name))
  if (added.length + removed.length === 0) return ok([])
  try {
    write(file, `[${[...names.value, ...added].filter((name) => !removed.includes(name)).join(',')}].\n`)
    return ok([...added, ...removed])
  } catch (error) {
    return fail(`${file} cannot be written: ${errorMessage(error)}`)
  }
}

/** The errors of a writable file that cannot be replaced: a mount point, a read-only directory or another owner. */
const NOT_REPLACEABLE: readonly unknown[] = ['EBUSY', 'EACCES', 'EPERM', 'EROFS']

/** Keeps the file's owner and mode, and a symbolic link to it. */
function writePluginsFile(file: string, text: string): void {
  if (!existsSync(file)) {
    replaceFile(file, text)
    return
  }
  accessSync(file, constants.W_OK)
  try {
    replaceFile(realpathSync(file), text, statSync(file))
  } catch (error) {
    if (!(Error.isError(error) && 'code' in error && NOT_REPLACEABLE.includes(error.code))) throw error
    writeFileSync(file, text, { flush: true })
  }
}
