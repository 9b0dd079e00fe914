/**
 * Reserves a node's name among this user's nodes on this machine. The claim is the registry entry itself, so an entry
 * never points ctl to the wrong node. The entry is rewritten if a cleanup of temporary files removes it.
 */
import { randomUUID } from 'node:crypto'
import { readFile, stat, utimes } from 'node:fs/promises'
import { connect } from 'node:net'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'
import { claimFile } from './file-claim.ts'
import {
  entryFile,
  isCurrent,
  makeDirectory,
  parseEntry,
  type RegisteredNode,
  registryDirectory,
  removeEntry,
} from './node-registry.ts'

/** How often the entry is checked. After its removal, ctl cannot find the node for up to this long. */
const CHECK_INTERVAL_MS = 5000
/** Cleanup jobs remove temporary files by age, usually after several days. */
const TOUCH_AFTER_MS = 24 * 3_600_000
const PROBE_MS = 2000

interface RegistrationOptions {
  readonly node: RegisteredNode
  readonly directory?: string
  /** Called once per reason if the entry cannot be written. ctl then finds the node only by its port. */
  readonly onMissing: (reason: string) => void
}

export interface Registration {
  /** Removes the entry. */
  close(): Promise<void>
}

/** Must be called after the inter-node port is open. Fails with the node that already has the name. */
export async function registerNode(options: RegistrationOptions): Promise<Result<Registration, RegisteredNode>> {
  const { node, directory = registryDirectory() } = options
  const entry = new Entry(options, directory)
  const other = await entry.claim()
  if (other !== undefined) return fail(other)
  const timer = setInterval(() => entry.check(), CHECK_INTERVAL_MS).unref()
  return ok({
    async close() {
      clearInterval(timer)
      await entry.checking // A check that finds the entry removed would write it again.
      await removeEntry(node, directory)
    },
  })
}

class Entry {
  readonly #options: RegistrationOptions
  readonly #directory: string
  #checking: Promise<void> | undefined = undefined
  /** The last reason passed to `onMissing`. */
  #lastReason = ''

  constructor(options: RegistrationOptions, directory: string) {
    this.#options = options
    this.#directory = directory
  }

  /** Returns the running node that already has the name, if any. An unwritable registry is not a conflict. */
  async claim(): Promise<RegisteredNode | undefined> {
    try {
      const other = await claimName(this.#options.node, this.#directory)
      if (other === undefined) this.#lastReason = ''
      return other
    } catch (error) {
      this.#miss(errorMessage(error))
      return undefined
    }
  }

  /** The check in progress, if any. */
  get checking(): Promise<void> | undefined {
    return this.#checking
  }

  check(): void {
    this.#checking ??= this.#renew().finally(() => {
      this.#checking = undefined
    })
  }

  async #renew(): Promise<void> {
    if (await keepFresh(this.#options.node, this.#directory)) return
    const other = await this.claim()
    if (other !== undefined) this.#miss(`another node has registered the same name: process ${other.pid}`)
  }

  #miss(reason: string): void {
    if (reason !== this.#lastReason) this.#options.onMissing(reason)
    this.#lastReason = reason
  }
}

async function claimName(node: RegisteredNode, directory: string): Promise<RegisteredNode | undefined> {
  await makeDirectory(directory)
  const path = entryFile(node.name, directory)
  const claim = await claimFile({
    path,
    token: randomUUID(),
    text: JSON.stringify(node),
    isHeld: async (text) => {
      const other = parseEntry(text)
      return other !== undefined && other.pid !== node.pid && (await isRunning(other))
    },
  })
  if (claim.kind === 'contended') throw new Error(`cannot claim ${path}: other processes keep replacing it`)
  return claim.kind === 'held' ? parseEntry(claim.text) : undefined
}

/** Without a recorded start time the pid may have been reused, so the node's port must also accept connections. */
async function isRunning(other: RegisteredNode): Promise<boolean> {
  if (!(await isCurrent(other))) return false
  if (other.started !== undefined) return true
  return new Promise((answer) => {
    const socket = connect({ host: other.host, port: other.clusterPort, timeout: PROBE_MS })
    const finish = (isListening: boolean) => () => {
      socket.destroy()
      answer(isListening)
    }
    socket.once('connect', finish(true)).once('timeout', finish(true)).once('error', finish(false))
  })
}

/**
 * Updates the entry's modification time when due. Returns false if the entry is missing or belongs to another process.
 */
async function keepFresh({ name, pid }: RegisteredNode, directory: string): Promise<boolean> {
  const file = entryFile(name, directory)
  try {
    if (parseEntry(await readFile(file, 'utf8'))?.pid !== pid) return false
    const nowMs = Date.now()
    if (nowMs - (await stat(file)).mtimeMs > TOUCH_AFTER_MS) await utimes(file, nowMs / 1000, nowMs / 1000)
    return true
  } catch {
    return false
  }
}
