/** A temporary copy of the sources, in which faults can be planted without touching the working tree. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, realpathSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const COPIED = ['package.json', 'tsconfig.json', 'packages', 'proto', 'scripts', 'test']
const WORKSPACE_SCOPE = '@warren'

/** Returns the directory of the copy. Dependencies are linked, and workspace packages resolve inside the copy. */
export function copyTree(root: string): string {
  const copy = realpathSync(mkdtempSync(join(tmpdir(), 'warren-planted-')))
  // No fault's test needs the built console, and a concurrent build replaces that folder.
  const filter = (path: string): boolean => !path.startsWith(join(root, 'packages/console/site'))
  for (const name of COPIED) cpSync(join(root, name), join(copy, name), { recursive: true, filter })
  const modules = join(copy, 'node_modules')
  mkdirSync(join(modules, WORKSPACE_SCOPE), { recursive: true })
  for (const name of readdirSync(join(root, 'node_modules'))) {
    // Dot folders hold caches, which must not receive faulty code.
    if (name === WORKSPACE_SCOPE || name.startsWith('.')) continue
    symlinkSync(join(root, 'node_modules', name), join(modules, name))
  }
  for (const name of readdirSync(join(root, 'node_modules', WORKSPACE_SCOPE))) {
    symlinkSync(join(copy, 'packages', name), join(modules, WORKSPACE_SCOPE, name))
  }
  return copy
}
