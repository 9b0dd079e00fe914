/**
 * Finds the settings that were left over from RabbitMQ's machines, for `warren --check`.
 *
 * A node name or a listener of another machine, and a path in RabbitMQ's directories, are wrong in any installation.
 * Other machines as peers, as the advertised host or in links can be intended. They are reported only beside a leftover
 * of the first kind, or before the first start of a node whose main file has RabbitMQ's name.
 */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { isIP } from 'node:net'
import { basename, join } from 'node:path'
import type { ConfigEntry } from '../file/config-files.ts'
import type { Check, Config } from '../load-config.ts'
import { isForeign, type LocalHost, thisHost } from './local-host.ts'
import { type JsonObject, linksOf, mirrorNodesOf, parseDocument, sectionOf, splitUri, urisOf } from './rules/links.ts'
import { readLimited } from './rules/source-directory.ts'
import { hostOfNode, isLoopback, rabbitmqPathOf, type Subject, subjectOf } from './rules/subjects.ts'

type Setting = Subject & { readonly label: string; readonly key: string }

interface Inspection {
  readonly config: Config
  readonly settings: readonly Setting[]
  readonly local: LocalHost
}

const PATH_KINDS = /^(?:socket|cookie|dataPath|log\w+|definitions|configFile|certificate|key|file)$/
const RABBITMQ_MAIN_FILE = /^rabbitmq\.conf(?:ig)?$/
/** Bounds the queries for a file with very many hosts. */
const LOOKUPS_MAX = 100

/** Resolves to the warnings. */
export async function findLeftovers(
  config: Config,
  { entries, isImage }: Pick<Check, 'entries' | 'isImage'>,
  host: LocalHost = thisHost(),
): Promise<readonly string[]> {
  const inspection = { config, settings: entries.flatMap(settingOf), local: withCache(host) }
  const certain = [...(await foreignIdentity(inspection)), ...(isImage ? [] : rabbitmqPaths(inspection))]
  const isNew = !existsSync(join(config.dataDirectory, 'node.json'))
  const hasRabbitmqName = !isImage && config.configFiles.some((file) => RABBITMQ_MAIN_FILE.test(basename(file)))
  const isSuspect = certain.length > 0 || (isNew && hasRabbitmqName)

  const warnings = [...certain]
  if (isSuspect)
    for (const find of [foreignPeers, foreignHosts, staticShovels]) warnings.push(...(await find(inspection)))
  if (isSuspect || isNew) {
    for (const [file, document] of definitionsOf(config)) {
      if (isSuspect || isRabbitmqExport(document))
        warnings.push(...(await definitionLeftovers(file, document, inspection)))
    }
  }
  return warnings
}

function settingOf({ key, value, place, erlangName }: ConfigEntry): readonly Setting[] {
  const subject = subjectOf(key, value)
  return subject === undefined ? [] : [{ ...subject, key, label: `${place}: ${erlangName ?? key}` }]
}

async function foreignIdentity({ config, settings, local }: Inspection): Promise<readonly string[]> {
  const warnings: string[] = []
  for (const { kind, text, label } of settings) {
    // A flag or a variable may override the name in the file.
    const isOwnName = kind === 'nodeName' && text === config.nodeName
    if (isOwnName && (await isForeign(hostOfNode(text), local)))
      warnings.push(
        `${label}: ${text} names another machine, so the other nodes and ctl will not find this node. Remove the variable`,
      )
    if (kind === 'address' && (await isForeign(text, local)))
      warnings.push(`${label}: ${text} is not an address of this machine, so the node cannot listen on it`)
  }
  return warnings
}

/** A node whose configuration files are in RabbitMQ's directory has taken over all of RabbitMQ's paths. */
function rabbitmqPaths({ config, settings }: Inspection): readonly string[] {
  if ([...config.configFiles, config.dataDirectory].some((path) => rabbitmqPathOf(path) !== undefined)) return []
  return settings
    .filter(({ kind, text }) => PATH_KINDS.test(kind) && rabbitmqPathOf(text) !== undefined)
    .map(({ label, text }) => `${label}: ${text} is in a directory of RabbitMQ. Use one of Warren's directories`)
}

/** A list that has this machine is in order, whatever its other entries are. */
async function foreignPeers({ settings, local }: Inspection): Promise<readonly string[]> {
  const areForeign = async (nodes: readonly Setting[]): Promise<boolean> =>
    nodes.length > 0 && (await Promise.all(nodes.map(({ text }) => isForeign(hostOfNode(text), local)))).every(Boolean)
  const peers = settings.filter(({ kind }) => kind === 'peer')
  const peerNames = peers.map(({ text }) => text)
  const hasForeignPeers = await areForeign(peers)
  // pause_if_all_down usually lists only the nodes of one site.
  const watched = settings.filter(
    ({ kind, text }) => kind === 'pauseNode' && text.includes('@') && (hasForeignPeers || !peerNames.includes(text)),
  )
  const warningsFor = (nodes: readonly Setting[], consequence: string): readonly string[] =>
    nodes
      .slice(0, 1)
      .map(
        ({ label }) =>
          `${label}: none of ${nodes.map(({ text }) => text).join(', ')} is on this machine. If these are RabbitMQ's nodes, ${consequence}`,
      )
  return [
    ...(hasForeignPeers ? warningsFor(peers, 'this node will not find its cluster') : []),
    ...((await areForeign(watched)) ? warningsFor(watched, 'this node will pause') : []),
  ]
}

async function foreignHosts({ settings, local }: Inspection): Promise<readonly string[]> {
  const warnings: string[] = []
  for (const { kind, text, label } of settings) {
    if (kind === 'advertisedHost' && (await isForeign(text, local)))
      warnings.push(
        `${label}: ${text} is not this machine. If it leads to RabbitMQ, stream clients will connect to RabbitMQ`,
      )
    // Debian maps the machine's own name to 127.0.1.1.
    const addresses = kind === 'address' && isIP(text) === 0 && !isLoopback(text) ? await local.lookUp(text) : undefined
    if (addresses?.[0] !== undefined && isLoopback(addresses[0]))
      warnings.push(
        `${label}: ${text} resolves to ${addresses[0]}, so other machines cannot connect. Write the machine's address`,
      )
  }
  return warnings
}

async function staticShovels({ config, local }: Inspection): Promise<readonly string[]> {
  const warnings: string[] = []
  for (const { name, settings } of config.staticShovels) {
    const hosts = [...settings.source.addresses, ...settings.destination.addresses].map(
      (uri) => splitUri(uri)?.host ?? '',
    )
    warnings.push(...(await linkWarning(`static shovel ${name}`, hosts, local)))
  }
  return warnings
}

async function definitionLeftovers(
  file: string,
  document: JsonObject,
  { local, settings }: Inspection,
): Promise<readonly string[]> {
  const warnings: string[] = []
  for (const link of linksOf(document)) {
    const hosts = urisOf(link).map((uri) => splitUri(uri)?.host ?? '')
    warnings.push(...(await linkWarning(`${file}: ${link['component']} ${link['name']}`, hosts, local)))
  }
  const peers = settings.filter(({ kind }) => kind === 'peer').map(({ text }) => text.replace(/:\d+$/, ''))
  for (const policy of sectionOf(document, 'policies')) {
    const nodes = mirrorNodesOf(policy)
    const areOld = await Promise.all(
      nodes.map(async (node) => !peers.includes(node) && isForeign(hostOfNode(node), local)),
    )
    if (nodes.length > 0 && areOld.every(Boolean))
      warnings.push(
        `${file}: policy ${policy['name']} mirrors to ${nodes.join(', ')}. If these are RabbitMQ's nodes, its queues will have no mirrors`,
      )
  }
  return warnings
}

/** A link within this cluster takes nothing from RabbitMQ. */
async function linkWarning(label: string, hosts: readonly string[], local: LocalHost): Promise<readonly string[]> {
  const foreign: string[] = []
  for (const host of new Set(hosts)) if (await isForeign(host, local)) foreign.push(host)
  if (foreign.length === 0) return []
  return [
    `${label} connects to ${foreign.join(', ')}. If RabbitMQ has the same link, remove it here until the migration is finished, because the two would share its messages`,
  ]
}

function definitionsOf({ definitionsFile: path }: Config): readonly (readonly [string, JsonObject])[] {
  if (path === undefined) return []
  try {
    const names = statSync(path).isDirectory() ? readdirSync(path).filter((name) => !name.startsWith('.')) : ['']
    const files = names.map((name) => join(path, name)).filter((file) => statSync(file).isFile())
    return files.flatMap((file) => {
      const document = parseDocument(readLimited(file))
      return document.ok ? [[file, document.value] as const] : []
    })
  } catch {
    return [] // The check's import reports a file that cannot be read.
  }
}

function isRabbitmqExport(document: JsonObject): boolean {
  return (
    (document['rabbitmq_version'] ?? document['rabbit_version']) !== undefined && document['product_name'] !== 'Warren'
  )
}

/** Makes one query at a time, and none after the resolver has failed, because each would wait for its timeout. */
function withCache(local: LocalHost): LocalHost {
  const lookups = new Map<string, ReturnType<LocalHost['lookUp']>>()
  let previous: ReturnType<LocalHost['lookUp']> = Promise.resolve([])
  return {
    ...local,
    lookUp(host) {
      if (!lookups.has(host) && lookups.size < LOOKUPS_MAX) {
        previous = previous.then((addresses) => addresses && local.lookUp(host))
        lookups.set(host, previous)
      }
      return lookups.get(host) ?? Promise.resolve(undefined)
    },
  }
}
