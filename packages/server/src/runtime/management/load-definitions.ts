/** Definitions that the configuration names are imported at each start of the application (RabbitMQ: load_definitions). */
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Log, UserName } from '@warren/kernel'
import { importDefinitions, type NodeControl, parseDefinitions, sectionOf } from '@warren/operations'

const GUEST = 'guest' as UserName

export interface DefinitionsOptions {
  readonly path: string
  /** The cluster was founded just now, with a guest that nobody asked for. */
  readonly isFirstBoot: boolean
  readonly log: Log
}

/** Rejects with a text for the operator: a cluster without its users and queues is not the one that was asked for. */
export async function loadDefinitions(
  node: NodeControl,
  { path, isFirstBoot, log }: DefinitionsOptions,
): Promise<void> {
  const app = node.app()
  if (app === undefined) return
  const names = new Set<string>()
  for (const file of await filesOf(path)) {
    const document = parseDefinitions(await readFile(file))
    if (!document.ok && file !== path && !file.endsWith('.json')) {
      log.warn('file in the definitions folder skipped', { file, reason: document.error })
      continue
    }
    if (!document.ok) throw new Error(`${file}: ${document.error}`)
    const outcome = await importDefinitions({ node, app }, document.value)
    if (!outcome.ok) throw new Error(`${file}: ${outcome.error.text}`)
    for (const warning of outcome.value.warnings) log.warn('definitions imported with a warning', { file, warning })
    for (const { name } of sectionOf(document.value, 'users')) names.add(String(name))
    log.info('definitions imported', { file })
  }
  if (isFirstBoot && names.size > 0 && !names.has(GUEST)) await app.propose({ kind: 'deleteUser', name: GUEST })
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
