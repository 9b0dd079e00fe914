/** Serves the console's static files, which `build-console.js` builds from `browser/`. */
import { accessSync, constants, readdirSync, readFileSync, statSync } from 'node:fs'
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
  readonly changedAtMs: number | undefined
}

let site: Site | undefined

/** Looks up a file by name, such as `index.html`. */
export function siteFile(name: string): SiteFile | undefined {
  if (name === PAGE && site !== undefined && site.changedAtMs !== changedAtMs()) site = undefined
  site ??= readSite()
  const found = site.files.get(name)
  if (found !== undefined || !SCRIPT.test(name)) return found
  return { type: TYPES['js'] ?? '', bytes: gzipSync(MISSING_SCRIPT), isPage: true }
}

/** Identifies this build. An open page compares it with its own to detect an upgrade. */
export function siteVersion(): string {
  site ??= readSite()
  return site.script
}

/**
 * The files are small enough to stay in memory. They are read synchronously, because every HTTP request looks here first,
 * and a hung data disk can occupy the whole thread pool.
 */
function readSite(): Site {
  const readAtMs = changedAtMs()
  const names = (readAtMs === undefined ? [] : readdirSync(FOLDER)).filter((name) => name.endsWith(PACKED))
  const files = names.map((packed) => {
    const name = packed.slice(0, -PACKED.length)
    const type = TYPES[name.slice(name.lastIndexOf('.') + 1)] ?? 'application/octet-stream'
    return [name, { type, bytes: readFileSync(join(FOLDER, packed)), isPage: name === PAGE }] as const
  })
  const script = files.find(([name]) => SCRIPT.test(name))?.[0] ?? ''
  return { script, files: new Map(files), changedAtMs: readAtMs }
}

/** Undefined if the console has not been built or cannot be read, which must not stop the HTTP API. */
function changedAtMs(): number | undefined {
  try {
    accessSync(FOLDER, constants.R_OK)
    return statSync(FOLDER).mtimeMs
  } catch {
    return undefined
  }
}
