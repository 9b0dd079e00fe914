/**
 * A node's name on this machine, which one running node of a user has. The claim is the entry by which ctl finds the node, so that none leads to
 * another one. It is written again when somebody has cleared away old temporary files.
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

/** ctl misses a node for as long as this after its entry was removed. */
const LOOK_MS = 5000
/** What clears temporary files away looks at their age; days are usual. */
const TOUCH_AFTER_MS = 24 * 3_600_000
const PROBE_MS = 2000

interface RegistrationOptions {
  readonly node: RegisteredNode
  readonly directory?: string
  /** Without an entry ctl finds the node by its port only. Called once for each reason. */
  readonly onMissing: (reason: string) => void
}

export interface Registration {
  /** Takes the entry out. */
  close(): Promise<void>
}

/** When the inter-node port is open. Fails with the node that has the name. */
export async function registerNode(options: RegistrationOptions): Promise<Result<Registration, RegisteredNode>> {
  const { node, directory = registryDirectory() } = options
  const entry = new Entry(options, directory)
  const other = await entry.claim()
  if (other !== undefined) return fail(other)
  const timer = setInterval(() => void entry.look(), LOOK_MS).unref()
  return ok({
    async close() {
      clearInterval(timer)
      await removeEntry(node, directory)
    },
  })
}

class Entry {
  readonly #options: RegistrationOptions
  readonly #directory: string
  #isLooking = false
  /** The last reason that was told. */
  #told = ''

  constructor(options: RegistrationOptions, directory: string) {
    this.#options = options
    this.#directory = directory
  }

  /** The running node that has the name already. Where nothing can be written the name is nobody's. */
  async claim(): Promise<RegisteredNode | undefined> {
    try {
      const other = await claimName(this.#options.node, this.#directory)
      if (other === undefined) this.#told = ''
      return other
    } catch (error) {
      this.#miss(errorMessage(error))
      return undefined
    }
  }

  async look(): Promise<void> {
    if (this.#isLooking) return
    this.#isLooking = true
    if (!(await keepFresh(this.#options.node, this.#directory))) {
      const other = await this.claim()
      if (other !== undefined) this.#miss(`another node has taken the name meanwhile: process ${other.pid}`)
    }
    this.#isLooking = false
  }

  #miss(reason: string): void {
    if (reason !== this.#told) this.#options.onMissing(reason)
    this.#told = reason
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
  if (claim.kind === 'contended') throw new Error(`${path} is being replaced all the time`)
  return claim.kind === 'held' ? parseEntry(claim.text) : undefined
}

/** Where the start of its process is not known, that one may be another by now: then somebody has to listen as well. */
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

/** False when the entry is not there, or is another node's. */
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
