/**
 * One connection's writes to the notes of its persistent session (`session-notes.ts` in broker). One write is in progress
 * at a time, and it is repeated until the queue's leader has answered. The changes that arrive meanwhile form the next.
 */

import type { QueueUid } from '@warren/kernel'
import type { BrokerContext } from '@warren/session'
import type { SessionChange, SessionNotes } from '../leader/session-notes.ts'
import type { MqttEnd } from '../rules/contract.ts'
import type { HostSession } from '../rules/host-session.ts'
import { awaitsNode, retry } from '../rules/retry.ts'

/** The connection is not read while this many callers wait for the next write, because each PUBREL adds one. */
const WAITING_MAX = 256

/** Receives the indexes of `sent` changes whose messages are gone, and the queue's last index. */
type Written = (missing: readonly number[], lastIndex: number) => void

interface StoreOwner {
  readonly ownerId: string
  readonly session: Pick<HostSession, 'holdInput'>
  readonly isOpen: boolean
  end(reason: MqttEnd): void
}

export class SessionStore {
  readonly #broker: BrokerContext
  readonly #notes: SessionNotes
  readonly #uid: QueueUid
  readonly #owner: StoreOwner
  #changes: SessionChange[] = []
  #waiting: Written[] = []
  #sequence = 0
  #isWriting = false
  #resumeInput: (() => void) | undefined = undefined

  constructor(broker: BrokerContext, notes: SessionNotes, uid: QueueUid, owner: StoreOwner) {
    this.#broker = broker
    this.#notes = notes
    this.#uid = uid
    this.#owner = owner
  }

  /** `done` is called once the changes are safe, which also shows that the connection still owns the session. */
  write(changes: readonly SessionChange[], done: Written = () => {}): void {
    for (const change of changes) this.#changes.push(change)
    if (this.#waiting.push(done) === WAITING_MAX && this.#owner.isOpen) {
      this.#owner.session.holdInput((resume) => {
        this.#resumeInput = resume
      })
    }
    if (this.#isWriting) return
    this.#isWriting = true
    this.#broker.timers.soon(() => this.#writeNext())
  }

  #writeNext(): void {
    const [owner, uid, changes, waiting] = [this.#owner, this.#uid, this.#changes, this.#waiting]
    this.#isWriting = waiting.length > 0
    if (!this.#isWriting) return
    this.#changes = []
    this.#waiting = []
    this.#sequence += 1
    const question = { kind: 'write', uid, owner: owner.ownerId, sequence: this.#sequence, changes } as const
    let isFirstAttempt = true
    const attempts = {
      subject: 'MQTT session',
      // A client often disconnects right after its PUBCOMP, and would otherwise get the PUBREL again.
      isWanted: () => isFirstAttempt || owner.isOpen,
      isSuspended: () => awaitsNode(this.#broker, uid),
      failed: (error: MqttEnd) => owner.end(error),
    }
    retry(this.#broker, attempts, (again) => {
      isFirstAttempt = false
      this.#notes.askLeader(question, (answer) => {
        if (answer?.kind === 'written') {
          for (const done of waiting) if (owner.isOpen) done(answer.missing, answer.lastIndex)
          this.#writeNext()
        } else if (answer !== undefined) owner.end({ kind: 'takenOver' })
        else if (this.#broker.metadata.current.queueByUid(uid) === undefined) owner.end({ kind: 'sessionDeleted' })
        else again()
      })
    })
    const resume = this.#resumeInput
    this.#resumeInput = undefined
    resume?.()
  }
}
