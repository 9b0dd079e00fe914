// The console's files for browsers: one script, one style sheet, one page, packed with gzip. The names of the first two change with what is
// in them. It takes a fraction of a second.
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))))
const source = join(root, 'packages', 'console', 'src', 'browser')
/** Where a clone has them. */
export const CLONE_SITE = join(root, 'packages', 'console', 'site')
/** Of all of them together, as they are sent. */
const PACKED_BYTES_MAX = 200_000

/** Writes them into `folder`, all at once; throws when there is an error in them, or they are too large. */
export async function buildConsole(folder = CLONE_SITE) {
  const { rolldown } = await import('rolldown')
  const bundle = await rolldown({
    input: join(source, 'main.tsx'),
    platform: 'browser',
    tsconfig: join(root, 'packages', 'console', 'tsconfig.json'),
    transform: { target: 'es2022' },
  })
  const { output } = await bundle.generate({ format: 'esm', minify: true, codeSplitting: false })
  await bundle.close()
  const style = readdirSync(join(source, 'style'))
    .sort()
    .map((name) => readFileSync(join(source, 'style', name), 'utf8'))
    .join('\n')
  const icon = readFileSync(join(source, 'icon.svg'), 'utf8')
  const files = new Map([
    // Its name tells an open page whether the node has another console by now.
    [named('console', 'js', output[0].code + style + icon)[0], output[0].code],
    named('console', 'css', style),
    named('icon', 'svg', icon),
  ])
  const [script, sheet, image] = [...files.keys()]
  const page = readFileSync(join(source, 'index.html'), 'utf8')
  files.set('index.html', page.replace('console.js', script).replace('console.css', sheet).replace('icon.svg', image))
  write(folder, files)
}

function named(name, ending, text) {
  return [`${name}-${createHash('sha256').update(text).digest('hex').slice(0, 10)}.${ending}`, text]
}

/** A node that reads them meanwhile finds the old ones, or the new ones. */
function write(folder, files) {
  const packed = [...files].map(([name, text]) => [name, gzipSync(text, { level: 9 })])
  const bytes = packed.reduce((sum, [, { length }]) => sum + length, 0)
  if (bytes > PACKED_BYTES_MAX) throw new Error(`the console has ${bytes} bytes; at most ${PACKED_BYTES_MAX}`)
  const fresh = `${folder}.${process.pid}`
  mkdirSync(fresh, { recursive: true })
  for (const [name, content] of packed) writeFileSync(join(fresh, `${name}.gz`), content)
  replace(folder, fresh)
}

const ATTEMPTS_MAX = 10

/** Tests build it beside each other: whoever comes second finds a new folder where the old one has just gone. */
function replace(folder, fresh) {
  for (let attempt = 1; ; attempt += 1) {
    rmSync(folder, { recursive: true, force: true })
    try {
      renameSync(fresh, folder)
      return
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !/^(?:ENOTEMPTY|EEXIST|EPERM)$/.test(error.code)) throw error
    }
  }
}
