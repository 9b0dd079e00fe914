/**
 * One kind of question between nodes. The questions of a turn travel to their node together, as a JSON array, so that
 * thousands of clients that connect at once cause few requests.
 */

import { type NodeId, ok, type QueueUid, type Timers } from '@warren/kernel'
import { parseJson } from '@warren/model'
import type { MetadataAccess } from '../interfaces/metadata-access.ts'

export interface RequestDependencies {
  readonly metadata: MetadataAccess
  readonly timers: Timers
}

/** Receives undefined if there is no answer, in which case the question may or may not have had its effect. */
export type Answered<Answer> = (answer: Answer | undefined) => void

interface Asked<Answer> {
  readonly text: string
  readonly done: Answered<Answer>
}

/** Requests share the control lane with heartbeats, which a large one would delay. */
const BATCH_BYTES_MAX = 262_144
/** A little longer than the failure detection that a stalled answer usually waits for. */
const TIMEOUT_MS = 3_000

export class BatchedRequest<Question, Answer> {
  readonly #dependencies: RequestDependencies
  readonly #name: string
  readonly #batchMax: number
  readonly #batches = new Map<NodeId, { readonly asked: Asked<Answer>[]; bytes: number }>()

  /** `answer` runs on the node that is asked. `batchMax` must keep the answers of a batch below a few megabytes. */
  constructor(
    dependencies: RequestDependencies,
    { name, batchMax }: { readonly name: string; readonly batchMax: number },
    answer: (question: Question, done: Answered<Answer>) => void,
  ) {
    this.#dependencies = dependencies
    this.#name = name
    this.#batchMax = batchMax
    dependencies.metadata.handle(name, (_from, payload, respond) => {
      const questions = parseList<Question>(payload)
      const answers: (Answer | undefined)[] = []
      let left = questions.length
      for (const [i, question] of questions.entries()) {
        answer(question, (value) => {
          answers[i] = value
          left -= 1
          if (left === 0) respond(ok(Buffer.from(JSON.stringify(answers))))
        })
      }
    })
  }

  /** `done` is called once, and never during this call. */
  ask(node: NodeId, question: Question, done: Answered<Answer>): void {
    const text = JSON.stringify(question)
    let batch = this.#batches.get(node)
    if (batch === undefined) {
      batch = { asked: [], bytes: 0 }
      this.#batches.set(node, batch)
      this.#dependencies.timers.soon(() => this.#send(node))
    }
    batch.asked.push({ text, done })
    batch.bytes += text.length
    if (batch.asked.length >= this.#batchMax || batch.bytes >= BATCH_BYTES_MAX) this.#send(node)
  }

  /** Asks the node that leads the queue. */
  askLeader(question: Question & { readonly uid: QueueUid }, done: Answered<Answer>): void {
    const record = this.#dependencies.metadata.metadata.queueByUid(question.uid)
    if (record?.state === 'running') this.ask(record.leader, question, done)
    else this.#dependencies.timers.soon(() => done(undefined))
  }

  #send(node: NodeId): void {
    const asked = this.#batches.get(node)?.asked
    if (asked === undefined) return
    this.#batches.delete(node)
    const payload = Buffer.from(`[${asked.map(({ text }) => text).join()}]`)
    this.#dependencies.metadata.request(
      node,
      this.#name,
      payload,
      (response) => {
        const answers = response.ok ? parseList<Answer | null>(response.value) : []
        for (const [i, { done }] of asked.entries()) done(answers[i] ?? undefined)
      },
      TIMEOUT_MS,
    )
  }
}

function parseList<Item>(payload: Uint8Array): readonly Item[] {
  const list = parseJson(Buffer.from(payload).toString())
  return Array.isArray(list) ? (list as Item[]) : [] // Only authenticated members of the cluster send these.
}
