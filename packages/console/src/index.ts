/** The console as files for a browser. `packages/console/build-console.js` makes them out of `browser/`. */
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'

export interface SiteFile {
  readonly type: string
  /** Packed with gzip. */
  readonly bytes: Buffer
  /** The names of all others change with what is in them, so that a browser may keep them for ever. */
  readonly isPage: boolean
}

/** Beside `src` in a clone, beside `shared` in the package. */
const FOLDER = join(import.meta.dirname, '..', 'site')
const PACKED = '.gz'
const TYPES: Readonly<Record<string, string>> = {
  css: 'text/css; charset=utf-8',
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
}

const PAGE = 'index.html'

/** Its name changes with whatever the console is made of. */
const SCRIPT = /^console-[0-9a-f]{10}\.js$/
/** Of another version, whose page came from another node: the browser asks again, once, and then says why it cannot go on. */
const MISSING_SCRIPT = `const key = 'warren.missing'
let isFirst = false
try {
  isFirst = sessionStorage.getItem(key) === null
  sessionStorage.setItem(key, '1')
} catch {
  isFirst = false // Without a memory it would load for ever.
}
if (isFirst) location.reload()
else document.getElementById('console').textContent =
  'The nodes of this cluster have different versions of the console, as during an upgrade. Load this page again in a while, or open that of one node.'
`

interface Site {
  /** The name of its script; empty where there is no console. */
  readonly script: string
  readonly files: ReadonlyMap<string, SiteFile>
  /** Of the folder: another one has been built since, if that has changed. */
  readonly changedAtMs: number
}

let site: Promise<Site> | undefined

/** `name` as in an address: `index.html`. Undefined when there is none such. */
export async function siteFile(name: string): Promise<SiteFile | undefined> {
  if (name === PAGE && site !== undefined && (await site).changedAtMs !== (await changedAtMs())) site = undefined
  site ??= readSite()
  const found = (await site).files.get(name)
  if (found !== undefined || !SCRIPT.test(name)) return found
  return { type: TYPES['js'] ?? '', bytes: gzipSync(MISSING_SCRIPT), isPage: true }
}

/** Which console this node has: an open page compares it with its own. */
export async function siteVersion(): Promise<string> {
  site ??= readSite()
  return (await site).script
}

/** Some 50 kB, kept from then on. */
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

/** 0 when there is no folder: in a clone where nothing has built it yet. */
async function changedAtMs(): Promise<number> {
  return (await stat(FOLDER).catch(() => undefined))?.mtimeMs ?? 0
}
