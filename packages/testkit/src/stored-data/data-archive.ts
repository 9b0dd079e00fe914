// Packs a node's data directory into one small file, without the trailing zeroes of preallocated files.
import { mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib'

/** The archive holds the first `used` bytes of a file. Unpacking pads the file with zeroes to `bytes`. */
interface ArchivedFile {
  readonly path: string
  readonly bytes: number
  readonly used: number
}

/** The node must be stopped. The lock file is skipped, and so is the reserve, whose bytes are random. */
export function packFolder(folder: string): Buffer {
  const files: ArchivedFile[] = []
  const parts: Buffer[] = []
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const path = relative(folder, join(entry.parentPath, entry.name))
    if (!entry.isFile() || path === 'node.pid' || path === 'start-reserve') continue
    const content = readFileSync(join(folder, path))
    const used = content.findLastIndex((byte) => byte !== 0) + 1
    files.push({ path, bytes: content.length, used })
    parts.push(content.subarray(0, used))
  }
  const list = Buffer.from(`${JSON.stringify(files)}\n`)
  return brotliCompressSync(Buffer.concat([list, ...parts]))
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
