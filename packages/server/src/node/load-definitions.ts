/** Creates what the configuration asks for after a start: the event exchange and the definitions (`load_definitions`). */
import { createHash } from 'node:crypto'
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Config } from '@warren/config'
import type { Log } from '@warren/kernel'
import {
  type AppControl,
  actionErrorText,
  enableEventExchange,
  importDefinitions,
  type NodeControl,
  parseDefinitions,
  runAction,
} from '@warren/operations'

/** The internal parameter that holds the hash of the last import. It is neither listed nor exported. */
const IMPORTED = { component: 'imported-definitions', vhost: '', name: 'sha256' } as const

/** Rejects with a text for the operator: a node must not run without the users and queues that it was given. */
export async function applyConfiguredTopology(node: NodeControl, config: Config, log: Log): Promise<void> {
  const app = node.app()
  if (app === undefined) return
  if (config.hasEventExchange) {
    // First, because the definitions may bind queues to it.
    const vhost = config.eventExchangeVhost ?? config.defaultVhost
    const enabled = await runAction({ node, app }, enableEventExchange, { vhost })
    if (!enabled.ok) log.warn('event exchange not enabled', { reason: actionErrorText(enabled.error) })
  }
  const { definitionsFile: path, skipsUnchangedDefinitions } = config
  if (path === undefined) return
  const files: DefinitionsFile[] = []
  for (const file of await filesOf(path)) files.push({ file, bytes: await readFile(file) })
  const value = JSON.stringify(
    files.reduce((hash, { bytes }) => hash.update(bytes), createHash('sha256')).digest('hex'),
  )
  const imported = [...app.metadata.parameters()].find(({ component }) => component === IMPORTED.component)
  if (skipsUnchangedDefinitions && imported?.value === value) {
    log.info('definitions unchanged: import skipped', { path })
    return
  }
  // As in RabbitMQ: a quorum queue or a stream that is declared before the other nodes have joined gets too few replicas.
  const running = [...app.metadata.members()].filter((member) => member.running).length
  const skipsQueues = running < config.targetClusterSize
  await importFiles({ node, app }, { path, files, skipsQueues }, log)
  if (skipsQueues) {
    const sizes = { running, target: config.targetClusterSize }
    log.warn('queues and bindings not imported: the node that completes the target cluster size imports them', sizes)
    return
  }
  // If this fails, the next start only imports once more.
  if (skipsUnchangedDefinitions || imported !== undefined)
    await app.propose({ kind: 'setParameter', ...IMPORTED, value })
}

interface DefinitionsFile {
  readonly file: string
  readonly bytes: Buffer
}

async function importFiles(
  place: { readonly node: NodeControl; readonly app: AppControl },
  { path, files, skipsQueues }: { path: string; files: readonly DefinitionsFile[]; skipsQueues: boolean },
  log: Log,
): Promise<void> {
  for (const { file, bytes } of files) {
    const document = parseDefinitions(bytes)
    if (!document.ok && file !== path && !file.endsWith('.json')) {
      log.warn('file in the definitions folder skipped', { file, reason: document.error })
      continue
    }
    if (!document.ok) throw new Error(`${file}: ${document.error}`)
    const outcome = await importDefinitions(
      place,
      skipsQueues ? { ...document.value, queues: [], bindings: [] } : document.value,
    )
    if (!outcome.ok) throw new Error(`${file}: ${outcome.error.text}`)
    for (const warning of outcome.value.warnings) log.warn('definitions imported with a warning', { file, warning })
    log.info('definitions imported', { file })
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
