/**
 * Stops a node that runs on a copy of a running member's data directory. The members refuse it (DUPLICATE-1), but only
 * while the original answers (decision 0090).
 *
 * DUPLICATE-4 A refused copy records the refusal in its data directory, exits, and does not start again until an operator
 * decides. Otherwise its service manager would restart it until it meets the original's next restart.
 * DUPLICATE-5 A process that has served in its cluster only logs a refusal, so that no copy can make the original exit.
 * DUPLICATE-6 A renamed member first probes its own former address, because its peers may be copies too.
 */
import {
  BRIEF_CONNECT_MS,
  type DuplicateRefusal,
  duplicateText,
  type Peer,
  type ProbeProcess,
  type ProbeResult,
} from '@warren/cluster'
import {
  type Disk,
  errorMessage,
  fail,
  type Log,
  type NodeId,
  type NodeName,
  nodeHost,
  ok,
  type Result,
} from '@warren/kernel'
import type { StartRefusal } from '@warren/operations'

export const REFUSED_COPY_FILE = 'refused-copy'

const ADVICE =
  "To use this data as a separate cluster, run 'ctl detach_copy'. " +
  `To replace the other process, and give up its newer data, stop it and delete the file ${REFUSED_COPY_FILE} in this data directory.`

interface CopiedNodeDependencies {
  readonly disk: Disk
  readonly log: Log
  readonly identity: {
    readonly now: {
      readonly id: NodeId
      readonly contacts: readonly Peer[]
      readonly renamedFrom?: NodeName | undefined
      readonly detached?: { readonly copyId: string; readonly removed?: readonly NodeId[] }
    }
  }
  readonly process: string
  readonly clusterPort: number
  readonly probe: ProbeProcess
  /** Whether a peer has ever accepted a lane of this process. */
  wasAccepted(): boolean
  /** Ends the process without an orderly stop, which would send requests in the member's name. */
  exit(): void
}

export class CopiedNode {
  /** Set when the application has completed a start. */
  hasStarted = false
  readonly #dependencies: CopiedNodeDependencies
  #loggedText: string | undefined = undefined
  #isExiting = false

  constructor(dependencies: CopiedNodeDependencies) {
    this.#dependencies = dependencies
  }

  /** The first step of each start of the application. */
  async check(): Promise<Result<void, StartRefusal>> {
    const stored = await this.#dependencies.disk.readFile(REFUSED_COPY_FILE)
    if (stored !== undefined) {
      const reason = Buffer.from(stored).toString().trim()
      return fail({ kind: 'diverged', text: `an earlier start was refused, because ${reason}. ${ADVICE}` }) // DUPLICATE-4
    }

    const reason = await this.#findOriginal()
    if (reason === undefined) return ok(undefined)
    await this.#record(reason)
    return fail({ kind: 'diverged', text: `${reason}. ${ADVICE}` })
  }

  /** Handles a peer's refusal while the application starts or runs. */
  refused({ isCertain, text: reason }: DuplicateRefusal): void {
    const { identity, log, wasAccepted, exit } = this.#dependencies
    // A standalone copy is independent already. It dials only the former addresses of its own node group.
    if (this.#isExiting || identity.now.contacts.length === 0) return

    const hasServed = this.hasStarted && wasAccepted() // No copy can make the original exit.
    if (isCertain && !hasServed) {
      this.#isExiting = true
      log.error('the cluster has refused this node as a copy: stopping the node', { reason, help: ADVICE })
      void this.#record(reason).then(exit)
      return
    }
    if (reason !== this.#loggedText) log.warn('a cluster member refuses connections from this node', { reason })
    this.#loggedText = reason
  }

  /** DUPLICATE-6. Returns the reason for a refusal. */
  async #findOriginal(): Promise<string | undefined> {
    const { identity, probe, process, clusterPort } = this.#dependencies
    const { id, contacts, renamedFrom, detached } = identity.now
    const isAlone = contacts.every((contact) => detached?.removed?.includes(contact.id))
    if (renamedFrom === undefined || isAlone) return undefined
    const former = { id, host: nodeHost(renamedFrom), clusterPort }
    const result = await new Promise<ProbeResult>((resolve) => probe(former, BRIEF_CONNECT_MS, resolve))
    const isOther = result.kind === 'answered' && result.peer.process !== process
    return isOther ? duplicateText(result.peer.name, former, true) : undefined
  }

  async #record(reason: string): Promise<void> {
    const { disk, log } = this.#dependencies
    await disk.replaceFile(REFUSED_COPY_FILE, Buffer.from(`${reason}\n`)).catch((error: unknown) => {
      log.error('the refusal was not stored: do not start this node again', { reason: errorMessage(error) })
    })
  }
}
