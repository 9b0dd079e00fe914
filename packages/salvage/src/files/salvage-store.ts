/**
 * The folder `kept-aside/` in the data directory. For each salvaged queue it has a message file and a facts file, until
 * every message has been republished.
 *
 * It also lists the queues that this node led in lost histories. If a listed queue has no file, its messages have been
 * dealt with. Former mirrors ask for that before they delete their own copies, unless they may have had more messages.
 */
import type { Disk, NodeId } from '@warren/kernel'
import { isCount } from '../copies/runs.ts'
import { isLostName, type LostName } from '../history/lost-names.ts'
import { parseObject } from '../history/parse-object.ts'
import { parseSalvageFileFacts, type SalvageFileFacts, salvageFileFactsText } from './salvage-file-facts.ts'

const FACTS = '.json'
const MESSAGES = '.messages'
const LED = 'led.queues'
const FOLDER = 'kept-aside'
/** The most lost histories that a node remembers. */
const HISTORIES_MAX = 64

export interface SalvageEntry {
  readonly title: string
  readonly facts: SalvageFileFacts
}

interface LedHistory {
  readonly lineage: number
  readonly uids: readonly number[]
  /** By uid, the nodes that may have had more messages of the queue than this node. */
  readonly mayHaveMore?: { readonly [uid: string]: readonly NodeId[] }
  /** The queues and streams of all nodes that were declared after the fork. */
  readonly names?: readonly LostName[]
}

export class SalvageStore {
  readonly #disk: Disk

  private constructor(disk: Disk) {
    this.#disk = disk
  }

  static async open(dataDirectory: Disk): Promise<SalvageStore> {
    return new SalvageStore(await dataDirectory.subdirectory(FOLDER))
  }

  /**
   * Lists the entries by title, which is the order in which they were saved. Unreadable facts files are left in place.
   */
  async entries(): Promise<{ readonly entries: readonly SalvageEntry[]; readonly unreadable: readonly string[] }> {
    const entries: SalvageEntry[] = []
    const unreadable: string[] = []
    for (const name of await this.#disk.list()) {
      if (!name.endsWith(FACTS)) continue
      const bytes = await this.#disk.readFile(name)
      const facts = bytes === undefined ? undefined : parseSalvageFileFacts(bytes)
      if (facts === undefined) unreadable.push(`${FOLDER}/${name}`)
      else entries.push({ title: name.slice(0, -FACTS.length), facts })
    }
    return { entries, unreadable }
  }

  /** Adds the size that older versions do not record. Republishing reports a message file that cannot be opened. */
  async withSize(entry: SalvageEntry): Promise<SalvageEntry> {
    if (entry.facts.bytes !== undefined) return entry
    const file = await this.open(entry.title).catch(() => undefined)
    if (file === undefined) return entry
    const bytes = await file.size().finally(() => file.close())
    return { ...entry, facts: { ...entry.facts, bytes } }
  }

  messagesFile(title: string): string {
    return `${FOLDER}/${title}${MESSAGES}`
  }

  create(title: string): ReturnType<Disk['open']> {
    return this.#disk.open(`${title}${MESSAGES}`, 'create')
  }

  open(title: string): ReturnType<Disk['open']> {
    return this.#disk.open(`${title}${MESSAGES}`, 'existing')
  }

  async write({ title, facts }: SalvageEntry): Promise<void> {
    await this.#disk.replaceFile(`${title}${FACTS}`, Buffer.from(salvageFileFactsText(facts)))
  }

  /** Removes the facts first, because `sweep` removes a message file without facts. Missing files are ignored. */
  async remove(title: string): Promise<void> {
    const names = await this.#disk.list()
    for (const name of [`${title}${FACTS}`, `${title}${MESSAGES}`]) {
      if (!names.includes(name)) continue
      await this.#disk.remove(name)
      await this.#disk.syncDirectory()
    }
  }

  /**
   * Removes the files of an incomplete attempt, whose titles start with `prefix`. None of them has been republished.
   */
  async clear(prefix: string): Promise<void> {
    const names = (await this.#disk.list()).filter((name) => name.startsWith(prefix))
    for (const suffix of [FACTS, MESSAGES]) {
      for (const name of names) if (name.endsWith(suffix)) await this.#disk.remove(name)
      if (names.length > 0) await this.#disk.syncDirectory()
    }
  }

  /** The titles of the complete files that start with `prefix`. */
  async titles(prefix: string): Promise<ReadonlySet<string>> {
    const names = (await this.#disk.list()).filter((name) => name.startsWith(prefix) && name.endsWith(FACTS))
    return new Set(names.map((name) => name.slice(0, -FACTS.length)))
  }

  /** Removes the message files that a crash during `remove` has left. */
  async sweep(): Promise<void> {
    const names = new Set(await this.#disk.list())
    for (const name of names) {
      const isLeft = name.endsWith(MESSAGES) && !names.has(`${name.slice(0, -MESSAGES.length)}${FACTS}`)
      if (isLeft) await this.#disk.remove(name)
    }
  }

  async led(): Promise<readonly LedHistory[]> {
    const bytes = await this.#disk.readFile(LED)
    return bytes === undefined ? [] : parseLed(bytes)
  }

  /** Records that this node led these queues in a lost history, each with the nodes that may have had more messages. */
  async addLed(
    lineage: number,
    queues: ReadonlyMap<number, readonly NodeId[]>,
    lostNames: readonly LostName[] = [],
  ): Promise<void> {
    const known = await this.led()
    const before = known.find((history) => history.lineage === lineage)
    const others = known.filter((history) => history.lineage !== lineage)
    const uids = [...new Set([...(before?.uids ?? []), ...queues.keys()])]
    const shared = [...queues].filter(([, nodes]) => nodes.length > 0)
    const mayHaveMore = { ...before?.mayHaveMore, ...Object.fromEntries(shared) }
    const names = [...new Map([...(before?.names ?? []), ...lostNames].map((name) => [name.uid, name])).values()]
    const histories = [...others, { lineage, uids, mayHaveMore, ...(names.length > 0 && { names }) }].slice(
      -HISTORIES_MAX,
    )
    await this.#disk.replaceFile(LED, Buffer.from(JSON.stringify({ histories })))
  }
}

/** A damaged list counts as empty. Former mirrors then get the answer `unknown`, and republish their own copies. */
function parseLed(bytes: Uint8Array): readonly LedHistory[] {
  const { histories } = parseObject(bytes) ?? {}
  return Array.isArray(histories) ? histories.filter(isLedHistory) : []
}

function isLedHistory(value: unknown): value is LedHistory {
  const { lineage, uids, mayHaveMore = {}, names = [] } = (value ?? {}) as { readonly [key: string]: unknown }
  const areNodes = typeof mayHaveMore === 'object' && Object.values(mayHaveMore ?? {}).every(Array.isArray)
  const areNames = Array.isArray(names) && names.every(isLostName)
  return isCount(lineage) && Array.isArray(uids) && uids.every(isCount) && areNodes && areNames
}
