// The npm package. It has the same files as the one that npm builds from a git URL.
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { type Build, packFolder, ROOT, readJson, writeFile } from './build.ts'

/** These fields describe the clone, and name files that the package does not have. */
const CLONE_FIELDS = ['scripts', 'workspaces', 'devDependencies']

/** Returns the file's path. */
export function buildNpmPackage(build: Build): string {
  const folder = join(build.work, 'package')
  const manifest = readJson<{ files: readonly string[] }>(join(ROOT, 'package.json'))
  const fields = Object.entries(manifest).filter(([name]) => !CLONE_FIELDS.includes(name))
  writeFile(join(folder, 'package.json'), `${JSON.stringify(Object.fromEntries(fields), undefined, 2)}\n`)
  for (const file of [...manifest.files, 'README.md', 'LICENSE'])
    cpSync(file === 'dist' ? build.dist : join(ROOT, file), join(folder, file), { recursive: true })

  const name = `warren-${build.version}.tgz`
  packFolder(build, folder, name)
  return join(build.out, name)
}
