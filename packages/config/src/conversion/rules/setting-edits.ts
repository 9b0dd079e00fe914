/** Decides what happens to one setting of RabbitMQ on a new machine. The same rules serve all file formats. */
import { basename, isAbsolute, join, normalize, relative, resolve } from 'node:path'
import { assertNever } from '@warren/kernel'
import { withDependencies } from '../../rabbitmq/built-in-plugins.ts'
import type { Installation } from '../../service/installation.ts'
import type { Machine } from './machines.ts'
import type { SourceDirectory } from './source-directory.ts'
import { contentFileOf, isPortable, rabbitmqPathOf, type Subject, subjectOf } from './subjects.ts'

export interface OldBroker {
  /** The fixed addresses on which RabbitMQ listens. */
  readonly oldAddresses: readonly string[]
  /** The names and addresses that mean RabbitMQ, in lower case. */
  readonly oldHosts: ReadonlySet<string>
  /** The plugins that are enabled in RabbitMQ. */
  readonly oldPlugins: readonly string[]
}

export interface Target extends OldBroker {
  readonly source: SourceDirectory
  readonly installation: Installation
  readonly machine: Machine
  /** The machine's own certificate and key, if the operator has supplied them. */
  readonly certificate: Buffer | undefined
}

export type Edit =
  | { readonly kind: 'remove'; readonly reason: string }
  /** `from` is a part of the value. `shown` stands for `to` in the report, which is the same for all machines. */
  | {
      readonly kind: 'replace'
      readonly from: string
      readonly to: string
      readonly shown: string
      readonly reason: string
    }
  /** The setting names a file that is not in the copy, and stays as it is. */
  | { readonly kind: 'external'; readonly path: string }
  | { readonly kind: 'refuse'; readonly problem: string }

/** In the configuration directory: the machine's certificate, followed by its key. */
export const CERTIFICATE_FILE = 'node.pem'
/** In the configuration directory: the place of files that RabbitMQ had in its data or log directory. */
const DATA_FOLDER = 'rabbitmq-data'

export const REASONS = {
  nodeName: 'each node is named after its new machine',
  cookie: 'the new cluster needs a secret of its own, and the service keeps it in /var/lib/warren/.erlang.cookie',
  peers: "the new nodes must find each other, and not RabbitMQ's nodes",
  pause:
    "pause_if_all_down names RabbitMQ's nodes. Warren's default partition handling applies, which continues on at most one side",
  clusterName: "the cluster was named after one of RabbitMQ's nodes",
  advertised: 'stream clients would connect to RabbitMQ. If they must use a load balancer, enter its name',
  address:
    "the address belongs to RabbitMQ's machine, and without an address the listener would be open on all interfaces",
  data: 'the service keeps its data and its process id in directories of its own',
  writable: 'the service can write only to its own directories',
  path: "Warren's files are not in RabbitMQ's directories",
  certificate: "the machine's own certificate and key replace those of RabbitMQ",
  plugin: 'the plugin is disabled in RabbitMQ, but Warren opens every configured listener',
} as const

const PLUGIN_LISTENER =
  /^(mqtt|stomp|stream)\.listeners\.(?:tcp|ssl)\.|^(web_\w+)\.(?:(?:tcp|ssl|tls)\.)?(?:port|listener)$/

/** Undefined if the setting stays as it is. */
export function editOf(key: string, value: string, target: Target): Edit | undefined {
  const [, tcpPlugin, webPlugin] = PLUGIN_LISTENER.exec(key) ?? []
  const plugin = tcpPlugin ?? webPlugin
  if (plugin !== undefined && value !== 'none' && !withDependencies(target.oldPlugins).includes(`rabbitmq_${plugin}`))
    return remove(REASONS.plugin)
  if (key === 'cluster_partition_handling' && value === 'pause_if_all_down') return remove(REASONS.pause)

  const subject = subjectOf(key, value)
  const edit = subject && subjectEdit(subject, target)
  const contentFile = contentFileOf(value)
  if (contentFile === undefined || edit?.kind === 'remove') return edit
  // A relative path is relative to the configuration file, and moves with it.
  return isAbsolute(contentFile) ? fileEdit(contentFile, target) : undefined
}

function subjectEdit({ kind, text }: Subject, target: Target): Edit | undefined {
  const { machine, installation, certificate } = target
  switch (kind) {
    case 'nodeName':
    case 'cookie':
      return remove(REASONS[kind])
    case 'peer':
    case 'discovery':
      return remove(REASONS.peers)
    case 'pauseNode':
      return remove(REASONS.pause)
    case 'clusterName':
      return text.includes('@') ? remove(REASONS.clusterName) : undefined
    case 'advertisedHost':
      return isPortable(text) ? undefined : replace(text, machine.host, REASONS.advertised, "the machine's name")
    case 'listener':
    case 'address':
      return addressEdit(text, target)
    case 'socket':
      return replace(text, join(installation.socketDirectory, basename(text)), REASONS.writable)
    case 'dataPath':
      return remove(REASONS.data)
    case 'logDirectory':
      return logEdit(text, '', target)
    case 'logFile':
      return isAbsolute(text) && !text.startsWith('/dev/') ? logEdit(text, basename(text), target) : undefined
    case 'definitions':
    case 'configFile':
      return convertedFileEdit(text, target)
    case 'certificate':
    case 'key':
      if (certificate === undefined) return fileEdit(text, target)
      return replace(text, join(installation.configDirectory, CERTIFICATE_FILE), REASONS.certificate)
    case 'keyPassword':
      return certificate === undefined ? undefined : remove(REASONS.certificate)
    case 'file':
      return /^(?:-----BEGIN|\{|$)/.test(text) ? undefined : fileEdit(text, target) // A signing key may be inline.
    default:
      return assertNever(kind)
  }
}

function addressEdit(address: string, { machine, oldAddresses }: Target): Edit | undefined {
  const at = oldAddresses.indexOf(address)
  if (at < 0) return undefined
  const given = machine.addresses[at]
  const shown = given === undefined ? "the machine's name" : "the machine's address"
  return replace(address, given ?? machine.host, REASONS.address, shown)
}

function logEdit(path: string, name: string, { installation: { logDirectory } }: Target): Edit | undefined {
  if (path === '' || nameIn(logDirectory, path) !== undefined) return undefined
  return replace(path, join(logDirectory, rabbitmqPathOf(path)?.rest ?? name), REASONS.writable)
}

/** A file that the node reads as it is, such as a certificate. */
export function fileEdit(path: string, target: Target): Edit | undefined {
  const { configDirectory } = target.installation
  if (nameIn(configDirectory, path) !== undefined || path.includes('$(')) return undefined
  const name = copiedNameOf(path, target)
  return name === undefined ? { kind: 'external', path } : replace(path, join(configDirectory, name), REASONS.path)
}

/** A file whose content needs conversion too, so it has to be in the copy. */
function convertedFileEdit(path: string, target: Target): Edit | undefined {
  const { source, installation } = target
  if (path === '' || nameIn(installation.configDirectory, path) !== undefined) return undefined
  const isInCopy = rabbitmqPathOf(path)?.isConfiguration === true || nameIn(resolve(source.path), path) !== undefined
  if (isInCopy) return fileEdit(path, target)
  const name = basename(path)
  // RabbitMQ's variables may omit the extension.
  if (['', '.conf', '.config'].some((extension) => source.filesAt(name + extension).length > 0))
    return replace(path, join(installation.configDirectory, name), REASONS.path)
  return { kind: 'refuse', problem: `${path} has to be converted too. Copy it to ${join(source.path, name)}` }
}

/** The name in the new configuration directory. Undefined for a file that is outside RabbitMQ's directories. */
function copiedNameOf(path: string, { source }: Target): string | undefined {
  const normal = normalize(path)
  if (!isAbsolute(normal)) return source.filesAt(normal).length > 0 ? normal : undefined
  const old = rabbitmqPathOf(normal)
  const inCopy = nameIn(resolve(source.path), normal)
  return inCopy ?? (old && (old.isConfiguration ? old.rest : join(DATA_FOLDER, old.rest)))
}

/** The path relative to the directory. Undefined if it is outside. */
export function nameIn(directory: string, path: string): string | undefined {
  const name = isAbsolute(path) ? relative(directory, path) : '..'
  return name === '..' || name.startsWith('../') ? undefined : name
}

function remove(reason: string): Edit {
  return { kind: 'remove', reason }
}

function replace(from: string, to: string, reason: string, shown = to): Edit | undefined {
  return from === to ? undefined : { kind: 'replace', from, to, shown, reason }
}
