// Packs data directories into one small file, without the trailing zeroes of preallocated files.
import { mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib'

/** The archive holds the first `used` bytes of a file. Unpacking pads the file with zeroes to `bytes`. */
interface ArchivedFile {
  readonly path: string
  readonly bytes: number
  readonly used: number
}

/** The lock names this machine, and the bytes of the other two files are random. */
const SKIPPED = ['node.pid', 'start-reserve', 'disk-probe.tmp']

/** The nodes must be stopped. */
export function packFolder(folder: string): Buffer {
  const files: ArchivedFile[] = []
  const parts: Buffer[] = []
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const path = relative(folder, join(entry.parentPath, entry.name))
    if (!entry.isFile() || SKIPPED.includes(entry.name)) continue
    const content = readFileSync(join(folder, path))
    const used = usedBytes(content)
    files.push({ path, bytes: content.length, used })
    parts.push(content.subarray(0, used))
  }
  const list = Buffer.from(`${JSON.stringify(files)}\n`)
  return brotliCompressSync(Buffer.concat([list, ...parts]))
}

/** Skips whole blocks first, because a log segment ends with millions of zeroes. */
function usedBytes(content: Buffer): number {
  const zeroes = Buffer.alloc(4096)
  let end = content.length
  while (end >= zeroes.length && zeroes.equals(content.subarray(end - zeroes.length, end))) end -= zeroes.length
  return content.subarray(0, end).findLastIndex((byte) => byte !== 0) + 1
}

export function unpackFolder(archive: Uint8Array, folder: string): void {
  const content = brotliDecompressSync(archive)
  let at = content.indexOf('\n') + 1
  const files = JSON.parse(content.toString('utf8', 0, at)) as readonly ArchivedFile[]
  for (const { path, bytes, used } of files) {
    const file = join(folder, path)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, content.subarray(at, at + used))
    truncateSync(file, bytes)
    at += used
  }
}
