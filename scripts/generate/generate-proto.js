// Plain JavaScript for Node 18 or newer. It writes the static encoders and decoders of proto/*.proto into the packages
// that use them. The output is not committed: `npm install`, the npm scripts and a clone's programs all call this.
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const FOLDERS = {
  metadata: 'packages/model/src/generated',
  peer: 'packages/rpc/src/generated',
  control: 'packages/rpc/src/generated',
}
/** Encode and decode only: nothing here needs reflection, JSON or services. */
const OPTIONS = [
  ...['--target', 'static-module', '--wrap', 'esm', '--dts'],
  ...['--no-convert', '--no-delimited', '--no-verify', '--no-typeurl', '--no-service'],
]
/**
 * To decode one case of a oneof, protobufjs deletes every other case from the message, and a metadata command has about
 * 60. This replacement has the same effect, but visits only the fields that the message has.
 */
const ONE_OF_SETTER = `
function oneOfSetter(names) {
  if (names.length <= 2) return $util.oneOfSetter(names)
  const cases = new Set(names)
  return function (name) {
    for (const key of Object.keys(this)) if (key !== name && cases.has(key)) delete this[key]
  }
}
`

/** Generates the files that are missing or outdated. If that fails, it prints the reason and ends the process. */
export function generateProto() {
  for (const [name, folder] of Object.entries(FOLDERS)) {
    const source = `proto/${name}.proto`
    const hash = createHash('sha256')
      .update(OPTIONS.join(' '))
      .update(ONE_OF_SETTER)
      .update(readFileSync(join(ROOT, source)))
    const header = `// Written by scripts/generate/generate-proto.js from ${source} (${hash.digest('hex')}).\n`
    const files = [`${name}.js`, `${name}.d.ts`]
    if (files.every((file) => startsWith(join(ROOT, folder, file), header))) continue
    try {
      write({ name, source, folder: join(ROOT, folder), files, header })
    } catch (error) {
      console.error(`Cannot generate the code for ${source}: ${error.message.split('\n')[0]}`)
      console.error(`Run 'npm install' in ${ROOT}, as a user who may write there, and without --omit=optional.`)
      process.exit(1)
    }
  }
}

function startsWith(path, header) {
  return existsSync(path) && readFileSync(path).toString('utf8', 0, header.length) === header
}

/** Each file is renamed into place, because several programs of a clone can start at once. */
function write({ name, source, folder, files, header }) {
  const pbjs = createRequire(import.meta.url).resolve('protobufjs-cli/bin/pbjs')
  mkdirSync(folder, { recursive: true })
  const scratch = mkdtempSync(join(folder, 'scratch-'))
  try {
    // Each file gets its own root, because all users of protobufjs in a process share the default root.
    const args = [pbjs, ...OPTIONS, '--root', `warren-${name}`, '--out', join(scratch, `${name}.js`), source]
    const run = spawnSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' })
    if (run.status !== 0) throw run.error ?? new Error(/^\w*Error: .*/m.exec(run.stderr)?.[0] ?? run.stderr)
    for (const file of files) {
      const path = join(scratch, file)
      const text = readFileSync(path, 'utf8').replaceAll('$util.oneOfSetter(', 'oneOfSetter(')
      writeFileSync(path, header + text + (file.endsWith('.js') ? ONE_OF_SETTER : ''))
      renameSync(path, join(folder, file))
    }
  } finally {
    rmSync(scratch, { recursive: true })
  }
}
