/** Lists the messages in a disk's log and salvage files. It reads a copy of the disk on a separate clock. */

import { copyBody } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { contentStartOf, type NodeId, type Position, SILENT_LOG } from '@warren/kernel'
import { SalvageStore } from '@warren/salvage'
import { MessageLog } from '@warren/storage'
import { checksum } from '../cluster/checksum.ts'
import type { SimDisk } from '../disk/sim-disk.ts'
import { idOf } from '../mirror/checks/message-copy.ts'

/** The layout of broker's kept-file.ts, which starts with the length. */
const ENTRY_HEADER_BYTES = 16

export type Location = 'log' | 'kept aside'

/** A snapshot of a disk. It is parsed on first use. */
export class DiskImage {
  readonly #timers = new ManualTime({ startMs: 0, soonIsTimer: true })
  readonly node: NodeId
  readonly #disk: SimDisk
  #messages: Promise<ReadonlyMap<string, Location>> | undefined = undefined

  constructor(node: NodeId, disk: SimDisk) {
    this.node = node
    this.#disk = disk.copy(this.#timers)
  }

  /** Returns undefined if the disk does not have the message. */
  async locationOf(message: string): Promise<Location | undefined> {
    this.#messages ??= this.#timers.until(read(this.node, this.#disk))
    return (await this.#messages).get(message)
  }
}

async function read(nodeId: NodeId, disk: SimDisk): Promise<ReadonlyMap<string, Location>> {
  const found = new Map<string, Location>()
  const { log, recovered } = await MessageLog.open({
    disk: await disk.subdirectory('messages'),
    crc32: checksum,
    log: SILENT_LOG,
    nodeId,
    onFailure: (error) => {
      throw error
    },
  })
  for (const { positions } of recovered.values()) {
    for (const position of positions) {
      if (!log.isInMemory(position as Position)) {
        await new Promise<void>((resolve) => log.fetch(position as Position, resolve))
      }
      log.locate(position as Position)
      found.set(idIn(log.located.buffer.subarray(log.located.recordStart, log.located.contentEnd)), 'log')
    }
  }
  const folder = await disk.subdirectory('kept-aside')
  const { entries } = await (await SalvageStore.open(disk)).entries()
  for (const { title, facts } of entries) {
    const bytes = Buffer.from((await folder.readFile(`${title}.messages`)) ?? [])
    for (let at = facts.offset; at < bytes.length; at += bytes.readUInt32BE(at)) {
      found.set(idIn(bytes.subarray(at + ENTRY_HEADER_BYTES, at + bytes.readUInt32BE(at))), 'kept aside')
    }
  }
  return found
}

/** `record` consists of the head and the content. */
function idIn(record: Buffer): string {
  return idOf(copyBody(record, contentStartOf(record, 0), record.length))
}
