/** Creates what the configuration asks for during a start: cluster tags, the event exchange and definitions. */
import { createHash } from 'node:crypto'
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Config } from '@warren/config'
import type { Log, VhostName } from '@warren/kernel'
import { actorOf, IMPORTED_DEFINITIONS, INTERNAL_USER, nodeGroupCount } from '@warren/model'
import {
  type AppControl,
  actAs,
  actionErrorText,
  CLUSTER_TAGS,
  checkDefinitions,
  clusterTagsOf,
  type DefinitionsFile,
  enableEvents,
  type ImportOptions,
  type ImportPlace,
  importFiles,
  parseDefinitions,
  reportsSkippedLink,
  sectionOf,
} from '@warren/operations'

const IMPORTED = { component: IMPORTED_DEFINITIONS, vhost: '', name: 'sha256' } as const
const RETRY_MS = 1000

interface LoadOptions {
  readonly config: Config
  readonly log: Log
  /** Ends an import that waits for a quorum. */
  readonly signal: AbortSignal
}

/** The queues and bindings have been skipped. Apply the topology again once `isWaiting` returns false. */
export interface PendingDefinitions {
  isWaiting(): boolean
}

/** Rejects with a text for the operator: a node must not run without the users and queues that it was given. */
export async function applyConfiguredTopology(
  place: ImportPlace,
  options: LoadOptions,
): Promise<PendingDefinitions | undefined> {
  const { app } = place
  const { config, log } = options
  await storeClusterTags(app, options)
  if (config.hasEventExchange) {
    // First, because the definitions may bind queues to it.
    const vhost = config.eventExchangeVhost ?? config.defaultVhost
    const enabled = await enableEvents(app, vhost as VhostName) // The command validates it.
    if (!enabled.ok) log.warn('event exchange not enabled', { reason: actionErrorText(enabled.error) })
  }
  const { definitionsFile: path, skipsUnchangedDefinitions, targetClusterSize } = config
  if (path === undefined) return undefined
  const { files, hash: value } = await readDefinitions(path, log)
  const imported = [...app.metadata.parameters()].find(({ component }) => component === IMPORTED.component)
  if (skipsUnchangedDefinitions && imported?.value === value) {
    log.info('definitions unchanged: import skipped', { path })
    return undefined
  }
  const hasQueues = files.some(({ document }) => sectionOf(document, 'queues').length > 0)
  const isWaiting = (): boolean => hasQueues && isForming(app, targetClusterSize)
  if (isWaiting()) {
    const error = await checkDefinitions(place, files)
    if (error !== undefined) throw new Error(error.text)
    const early = files.map((file) => ({ ...file, document: { ...file.document, queues: [], bindings: [] } }))
    await importAll(place, early, options)
    log.warn(
      'cluster is below its target size: queues are not imported and clients are refused until more nodes join',
      {
        members: startedMembers(app.metadata),
        target: targetClusterSize,
      },
    )
    return { isWaiting }
  }
  const warnings = await importAll(place, files, options)
  // A start after the feature flag is enabled must import the link, although the file is unchanged.
  if (warnings.some(reportsSkippedLink)) return undefined
  // If this fails, the next start only imports once more.
  if (skipsUnchangedDefinitions || imported !== undefined)
    await app.propose({ kind: 'setParameter', ...IMPORTED, value })
  return undefined
}

async function storeClusterTags(app: ImportPlace['app'], { config, log }: LoadOptions): Promise<void> {
  if (config.clusterTags === undefined) return
  const value = JSON.stringify(Object.fromEntries(config.clusterTags))
  if (value === JSON.stringify(clusterTagsOf(app.metadata))) return
  const stored = await app.propose({ kind: 'setParameter', ...CLUSTER_TAGS, value })
  if (!stored.ok) log.warn('cluster tags not stored', { reason: actionErrorText(stored.error) })
}

/**
 * A quorum queue or a stream that is declared before the other nodes have joined gets too few replicas. A member counts
 * from its first start, because placement prefers running members and needs their zones. A restart does not wait for
 * a member that is down. A cluster that has a queue is in use, whatever its size. The broker's own queues do not count,
 * because some exchange types create them.
 */
function isForming({ metadata }: ImportPlace['app'], targetSize: number): boolean {
  if (startedMembers(metadata) >= targetSize) return false
  for (const { name } of metadata.queues()) if (!name.startsWith('amq.')) return false
  return true
}

function startedMembers(metadata: AppControl['metadata']): number {
  return nodeGroupCount([...metadata.members()].filter(({ incarnation }) => incarnation > 0))
}

/** Imports a file or a folder. Rejects with a text for the operator. */
export async function importPath(
  place: ImportPlace,
  path: string,
  options: LoadOptions & ImportOptions,
  contents?: Promise<FileContents>,
): Promise<void> {
  const { files } = await readDefinitions(path, options.log, contents)
  await importAll(place, files, options)
}

/** The bytes of each file, by its path. */
export type FileContents = ReadonlyMap<string, Buffer>

export async function readFileOrFolder(path: string): Promise<FileContents> {
  const contents = new Map<string, Buffer>()
  for (const file of await filesOf(path)) contents.set(file, await readFile(file))
  return contents
}

async function readDefinitions(
  path: string,
  log: Log,
  contents = readFileOrFolder(path),
): Promise<{ files: readonly DefinitionsFile[]; hash: string }> {
  const hash = createHash('sha256')
  const files: DefinitionsFile[] = []
  for (const [file, bytes] of await contents) {
    hash.update(bytes)
    const document = parseDefinitions(bytes)
    if (document.ok) files.push({ name: file, document: document.value })
    else if (file === path || file.endsWith('.json')) throw new Error(`${file}: ${document.error}`)
    else log.warn('file in the definitions folder skipped', { file, reason: document.error })
  }
  return { files, hash: JSON.stringify(hash.digest('hex')) }
}

/** Like the rest of a start, the import waits for a quorum. Returns the warnings that it has logged. */
export async function importAll(
  place: ImportPlace,
  files: readonly DefinitionsFile[],
  { log, signal, vhost, user }: LoadOptions & ImportOptions,
): Promise<readonly string[]> {
  const actor = actorOf({ user: INTERNAL_USER, protocol: 'config', client: 'load_definitions' })
  for (;;) {
    const options = { ...(vhost !== undefined && { vhost }), ...(user !== undefined && { user }) }
    const outcome = await actAs(actor, () => importFiles(place, files, options))
    if (outcome.ok) {
      for (const [at, { name: file }] of files.entries()) {
        for (const warning of outcome.value[at] ?? [])
          log.warn('definitions imported with a warning', { file, warning })
        log.info('definitions imported', { file })
      }
      return outcome.value.flat()
    }
    const { text, cause } = outcome.error
    if (cause?.kind !== 'unavailable' || signal.aborted) throw new Error(text)
    log.warn('no metadata quorum: retrying the import of definitions', { reason: text })
    await sleep(RETRY_MS, undefined, { signal })
  }
}

/** Skips hidden files and subfolders, such as those of a Kubernetes volume. Follows symbolic links. */
async function filesOf(path: string): Promise<readonly string[]> {
  if (!(await stat(path)).isDirectory()) return [path]
  const files: string[] = []
  for (const name of (await readdir(path)).sort()) {
    const file = join(path, name)
    if (!name.startsWith('.') && (await stat(file)).isFile()) files.push(file)
  }
  return files
}
