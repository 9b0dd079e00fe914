// Builds the console's static files, compressed with gzip: a page, and a script, a style sheet and an icon whose names
// contain a content hash.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'

const root = dirname(dirname(dirname(fileURLToPath(import.meta.url))))
const source = join(root, 'packages', 'console', 'src', 'browser')
/** The output folder in a clone. */
const CLONE_SITE = join(root, 'packages', 'console', 'site')
/** The limit for all files together, after compression. */
const PACKED_BYTES_MAX = 200_000

/**
 * Replaces the contents of `folder`, and returns the ids of the bundled modules. Throws if the sources have an error or
 * the result is too large.
 */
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
    // The hash covers every file, so that an open page can detect any upgrade from the name of the script.
    [named('console', 'js', output[0].code + style + icon)[0], output[0].code],
    named('console', 'css', style),
    named('icon', 'svg', icon),
  ])
  const [script, sheet, image] = [...files.keys()]
  const page = readFileSync(join(source, 'index.html'), 'utf8')
  files.set('index.html', page.replace('console.js', script).replace('console.css', sheet).replace('icon.svg', image))
  write(folder, files)
  return output[0].moduleIds
}

function named(name, ending, text) {
  return [`${name}-${createHash('sha256').update(text).digest('hex').slice(0, 10)}.${ending}`, text]
}

/** Writes to a temporary folder first, so that a running node never reads a partly written file. */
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

/** Builds can run concurrently, so each one only renames the shared folder, and deletes it under a private name. */
function replace(folder, fresh) {
  const old = `${fresh}.old`
  for (let attempt = 1; ; attempt += 1) {
    try {
      if (existsSync(folder)) moveAside(folder, old)
      renameSync(fresh, folder)
      return
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !/^(?:ENOENT|ENOTEMPTY|EEXIST|EPERM)$/.test(error.code)) throw error
    } finally {
      rmSync(old, { recursive: true, force: true })
    }
  }
}

/** OverlayFS cannot rename a folder from an earlier layer of a container image, so such a folder is deleted in place. */
function moveAside(folder, old) {
  try {
    renameSync(folder, old)
  } catch (error) {
    if (error.code !== 'EXDEV') throw error
    rmSync(folder, { recursive: true, force: true })
  }
}
