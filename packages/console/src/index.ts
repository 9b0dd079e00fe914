/** Serves the console's static files, which `build-console.js` builds from `browser/`. */
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

export interface SiteFile {
  readonly type: string
  /** Compressed with gzip. */
  readonly bytes: Buffer
  /** All other files have a content hash in their name and can be cached indefinitely. */
  readonly isPage: boolean
}

/** The folder is beside `src` in a clone and beside `shared` in the published package. */
const FOLDER = join(import.meta.dirname, '..', 'site')
const PACKED = '.gz'
const TYPES: Readonly<Record<string, string>> = {
  css: 'text/css; charset=utf-8',
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
}

const PAGE = 'index.html'

/** The name contains a hash of the whole console. */
const SCRIPT = /^console-[0-9a-f]{10}\.js$/
/** Served when a page from a node of another version requests its script. It reloads once, then shows an error. */
const MISSING_SCRIPT = `const key = 'warren.missing'
let isFirst = false
try {
  isFirst = sessionStorage.getItem(key) === null
  sessionStorage.setItem(key, '1')
} catch {
  isFirst = false // Without storage, reloading could loop.
}
if (isFirst) location.reload()
else document.getElementById('console').textContent =
  'The nodes in this cluster serve different versions of the console, probably because of an upgrade. Reload later, or open the console of one node directly.'
`

interface Site {
  /** The script's file name. Empty if the console has not been built. */
  readonly script: string
  readonly files: ReadonlyMap<string, SiteFile>
  /** The folder's modification time, used to detect a rebuild. */
  readonly changedAtMs: number
}

let site: Promise<Site> | undefined

/** Looks up a file by name, such as `index.html`. */
export async function siteFile(name: string): Promise<SiteFile | undefined> {
  if (name === PAGE && site !== undefined && (await site).changedAtMs !== (await changedAtMs())) site = undefined
  site ??= readSite()
  const found = (await site).files.get(name)
  if (found !== undefined || !SCRIPT.test(name)) return found
  return { type: TYPES['js'] ?? '', bytes: gzipSync(MISSING_SCRIPT), isPage: true }
}

/** Identifies this build. An open page compares it with its own to detect an upgrade. */
export async function siteVersion(): Promise<string> {
  site ??= readSite()
  return (await site).script
}

/** The files are small enough to stay in memory. */
async function readSite(): Promise<Site> {
  const readAtMs = await changedAtMs()
  const names = (await readdir(FOLDER).catch(() => [])).filter((name) => name.endsWith(PACKED))
  const files = await Promise.all(
    names.map(async (packed) => {
      const name = packed.slice(0, -PACKED.length)
      const type = TYPES[name.slice(name.lastIndexOf('.') + 1)] ?? 'application/octet-stream'
      return [name, { type, bytes: await readFile(join(FOLDER, packed)), isPage: name === PAGE }] as const
    }),
  )
  const script = files.find(([name]) => SCRIPT.test(name))?.[0] ?? ''
  return { script, files: new Map(files), changedAtMs: readAtMs }
}

/** Returns 0 if the console has not been built. */
async function changedAtMs(): Promise<number> {
  return (await stat(FOLDER).catch(() => undefined))?.mtimeMs ?? 0
}
