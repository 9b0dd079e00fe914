/** The folder of a node's waiting publishes. Each file is written atomically, and its number gives its place. */
import { type Disk, DiskFullError, type Log, UnreadableError } from '@warren/kernel'
import type { Crc32 } from '@warren/storage'
import { decodeSummary, entriesOffset, FILE_HEADER_BYTES, type FileSummary } from './waiting-file.ts'

export const WAITING_FOLDER = 'waiting-publishes'
const FILE_NAME = /^(\d+)\.waiting$/
/** Each stop can put a file before all others, so the numbers begin far from zero. */
const FIRST_ID = 1_000_000_000_000
const READ_ATTEMPTS = 3

interface FolderOptions {
  /** The data directory. */
  readonly disk: Disk
  readonly crc32: Crc32
  readonly log: Log
  /** Called when a write has failed, unless the disk was full. */
  readonly onFailure: (error: Error) => void
}

export interface FoundFile {
  readonly id: number
  readonly bytes: number
  readonly summary: FileSummary
}

export class WaitingFolder {
  readonly crc32: Crc32
  readonly onFailure: FolderOptions['onFailure']
  readonly #disk: Disk
  /** The folder is created with its first file. */
  #folder: Promise<Disk> | undefined = undefined
  #found: FoundFile[] = []
  #lowestId = FIRST_ID
  #nextId = FIRST_ID

  private constructor({ disk, crc32, onFailure }: FolderOptions) {
    this.#disk = disk
    this.crc32 = crc32
    this.onFailure = onFailure
  }

  /** Reads the summaries of the files that earlier runs have left. */
  static async open(options: FolderOptions): Promise<WaitingFolder> {
    const opened = new WaitingFolder(options)
    if (!(await options.disk.listDirectories()).includes(WAITING_FOLDER)) return opened

    const folder = await opened.#open()
    for (const name of await folder.list()) {
      const id = Number(FILE_NAME.exec(name)?.[1])
      if (!Number.isSafeInteger(id)) continue
      opened.#lowestId = Math.min(opened.#lowestId, id)
      opened.#nextId = Math.max(opened.#nextId, id + 1)
      const bytes = await folder.sizeOf(name)
      const summary = await retryRead(() => readSummary(folder, name, bytes, options.crc32))
      if (summary !== undefined) {
        opened.#found.push({ id, bytes, summary })
        continue
      }
      options.log.error('file of waiting publishes is damaged: its messages are not delivered', { file: name })
      await folder.rename(name, `${name}.damaged`)
    }
    opened.#found.sort((left, right) => left.id - right.id)
    return opened
  }

  /** The files that `open` has found, oldest first. Only the first call returns them. */
  takeFound(): readonly FoundFile[] {
    return this.#found.splice(0)
  }

  /** No file has this number or a higher one yet. */
  get nextId(): number {
    return this.#nextId
  }

  takeId(place: 'first' | 'last'): number {
    return place === 'first' ? --this.#lowestId : this.#nextId++
  }

  /** Returns false if the disk is full. An earlier file with this number then stays as it was. */
  async write(id: number, content: Buffer): Promise<boolean> {
    try {
      await (await this.#open()).replaceFile(nameOf(id), content)
      return true
    } catch (error) {
      if (!(error instanceof DiskFullError)) throw error
      this.#folder = undefined // The disk may have had no space for the folder itself.
      return false
    }
  }

  /** Undefined if the file is missing or unreadable. */
  async read(id: number): Promise<Buffer | undefined> {
    const folder = await this.#open()
    const bytes = await retryRead(() => folder.readFile(nameOf(id)))
    return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  async remove(id: number): Promise<void> {
    const folder = await this.#open()
    if (!(await folder.list()).includes(nameOf(id))) return
    await folder.remove(nameOf(id))
    await folder.syncDirectory()
  }

  #open(): Promise<Disk> {
    this.#folder ??= this.#disk.subdirectory(WAITING_FOLDER)
    return this.#folder
  }
}

function nameOf(id: number): string {
  return `${id}.waiting`
}

async function readSummary(folder: Disk, name: string, bytes: number, crc32: Crc32): Promise<FileSummary | undefined> {
  const file = await folder.open(name, 'existing')
  try {
    const header = Buffer.alloc(FILE_HEADER_BYTES)
    await file.read(header, 0)
    const front = Buffer.alloc(Math.min(bytes, entriesOffset(header) ?? 0))
    await file.read(front, 0)
    return decodeSummary(front, crc32)
  } finally {
    await file.close()
  }
}

async function retryRead<Value>(read: () => Promise<Value | undefined>): Promise<Value | undefined> {
  for (let attempt = 0; attempt < READ_ATTEMPTS; attempt += 1) {
    try {
      return await read()
    } catch (error) {
      if (!(error instanceof UnreadableError)) throw error
    }
  }
  return undefined
}
