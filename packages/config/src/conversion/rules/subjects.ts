/**
 * Recognises the settings that belong to one installation: its names, addresses and paths. The conversion and
 * `warren --check` share this table. A key is that of `rabbitmq.conf`, or a variable with its prefix.
 */
import { BlockList, isIP } from 'node:net'
import { CONTENT_OF } from '../../file/config-files.ts'
import { LISTENER_OR_SOCKET } from '../../values/address.ts'

/** `text` is the part of the value that is the name, the address or the path. */
export interface Subject {
  readonly kind: (typeof KINDS)[number][0] | 'socket'
  readonly text: string
}

const LISTENER_TLS = String.raw`^(?:ssl_options|management\.listener\.ssl_opts|(?:management|prometheus|web_\w+)\.(?:ssl|tls))\.`
const TLS_VARIABLE = '^RABBITMQ_(?:MANAGEMENT_)?SSL_'

/** The first match applies. */
const KINDS = [
  ['nodeName', /^RABBITMQ_(?:NODENAME|USE_LONGNAME)$/],
  ['cookie', /^RABBITMQ_(?:ERLANG_COOKIE|COOKIE_FILE)$/],
  ['peer', /^cluster_formation\.(?:classic_config\.nodes\.|k8s\.seed_node$)/],
  ['discovery', /^cluster_formation\.(?!discovery_retry_)/],
  ['pauseNode', /^cluster_partition_handling\.pause_if_all_down\./],
  ['clusterName', /^cluster_name$/],
  ['advertisedHost', /^stream\.advertised_(?:tls_)?host$/],
  ['listener', /^(?:\w+\.)?listeners\.(?:tcp|ssl)\.|^(?:prometheus|web_\w+)\.(?:tcp|ssl)\.listener$/],
  ['address', /^(?:management|prometheus|web_\w+)\.(?:tcp|ssl|listener)\.ip$/],
  ['address', /^(?:distribution\.listener\.interface|RABBITMQ_NODE_IP_ADDRESS)$/],
  ['dataPath', /^(?:(?:raft|stream)\.data_dir|tracing\.dir|RABBITMQ_PID_FILE)$/],
  ['logDirectory', /^(?:log\.dir|management\.http_log_dir|http_dispatch\.access_log_dir|RABBITMQ_LOG_BASE)$/],
  ['logFile', /^(?:log(?:\.\w+)?\.file|RABBITMQ_LOGS)$/],
  ['definitions', /^(?:(?:management\.)?load_definitions|definitions\.local\.path)$/],
  ['configFile', /^(?:include|RABBITMQ_(?:(?:ADVANCED_)?CONFIG_FILES?|ENABLED_PLUGINS_FILE))$/],
  ['certificate', new RegExp(`${LISTENER_TLS}certfile$|${TLS_VARIABLE}CERTFILE$`)],
  ['key', new RegExp(`${LISTENER_TLS}keyfile$|${TLS_VARIABLE}KEYFILE$`)],
  ['keyPassword', new RegExp(`${LISTENER_TLS}password$`)],
  ['file', /(?:(?:cert|key|dh|motd_)file|CERTFILE|_FILE|\.crl_sources\.\w+(?:\.path)?)$|\.signing_keys\./],
] as const

const RABBITMQ_DIRECTORY = /^((?:\/[^/]+)*?\/(etc|var\/lib|var\/log)\/rabbitmq)(?:\/+(.*))?$/s
const EVERYWHERE = new BlockList()
const LOOPBACK = new BlockList()
EVERYWHERE.addAddress('0.0.0.0')
EVERYWHERE.addAddress('::', 'ipv6')
LOOPBACK.addSubnet('127.0.0.0', 8)
LOOPBACK.addAddress('::1', 'ipv6')

export function subjectOf(key: string, value: string): Subject | undefined {
  const kind = KINDS.find(([, pattern]) => pattern.test(key))?.[0]
  if (kind !== 'listener') return kind && { kind, text: value }
  const listener = LISTENER_OR_SOCKET.parse(value)
  if (!listener.ok) return undefined
  if ('path' in listener.value) return { kind: 'socket', text: listener.value.path }
  return listener.value.host === undefined ? undefined : { kind: 'address', text: listener.value.host }
}

/** The file of a value that is written as `$(<file)`. */
export function contentFileOf(value: string): string | undefined {
  return CONTENT_OF.exec(value)?.[1]?.trim()
}

interface RabbitmqPath {
  /** Such as `/etc/rabbitmq` or `/usr/local/etc/rabbitmq`. */
  readonly directory: string
  readonly isConfiguration: boolean
  /** Relative to `directory`. */
  readonly rest: string
}

/** Undefined unless the path is in RabbitMQ's directory for its configuration, data or logs. */
export function rabbitmqPathOf(path: string): RabbitmqPath | undefined {
  const [, directory, kind, rest = ''] = RABBITMQ_DIRECTORY.exec(path) ?? []
  return directory === undefined ? undefined : { directory, isConfiguration: kind === 'etc', rest }
}

export function isLoopback(host: string): boolean {
  return /^(?:localhost|ip6-localhost)$/i.test(host) || isListed(LOOPBACK, host)
}

/** True for an address that means the same on every machine. */
export function isPortable(host: string): boolean {
  return host === '' || isLoopback(host) || isListed(EVERYWHERE, host)
}

/** `rabbit@host:port` has the host `host`. Empty if the name has none. */
export function hostOfNode(name: string): string {
  return /@([^:]*)/.exec(name)?.[1] ?? ''
}

export function isListed(list: BlockList, host: string): boolean {
  return isIP(host) !== 0 && list.check(host, isIP(host) === 6 ? 'ipv6' : 'ipv4')
}
