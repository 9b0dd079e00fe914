/**
 * One kind of question between nodes. The questions of a turn travel to their node together, as a JSON array, so that
 * thousands of clients that connect at once cause few requests.
 */

import { type NodeId, ok, type QueueUid, type Timers } from '@warren/kernel'
import type { MetadataAccess } from '../interfaces/metadata-access.ts'
import { answerPeers, askPeer, jsonPayload, type PayloadCodec, type RequestType } from '../protocol/request-type.ts'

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

/** A question is encoded when it is asked, which gives its size. The asked node decodes the array as a whole. */
const ENCODED_QUESTIONS: PayloadCodec<readonly string[]> = {
  ...jsonPayload(Array.isArray),
  encode: (texts) => Buffer.from(`[${texts.join()}]`),
}

export class BatchedRequest<Question, Answer> {
  readonly #dependencies: RequestDependencies
  readonly #type: RequestType<readonly string[], readonly (Answer | null | undefined)[]>
  readonly #batchMax: number
  readonly #batches = new Map<NodeId, { readonly asked: Asked<Answer>[]; bytes: number }>()

  /** `answer` runs on the node that is asked. `batchMax` must keep the answers of a batch below a few megabytes. */
  constructor(
    dependencies: RequestDependencies,
    { name, batchMax }: { readonly name: string; readonly batchMax: number },
    answer: (question: Question, done: Answered<Answer>) => void,
  ) {
    this.#dependencies = dependencies
    const answers = jsonPayload<readonly (Answer | null | undefined)[]>(Array.isArray)
    this.#type = { name, question: ENCODED_QUESTIONS, answer: answers, timeoutMs: TIMEOUT_MS }
    this.#batchMax = batchMax
    const served = { ...this.#type, question: jsonPayload<readonly Question[]>(Array.isArray) }
    answerPeers(dependencies.metadata, served, (questions, respond) => {
      const given: (Answer | undefined)[] = []
      let left = questions.length
      for (const [i, question] of questions.entries()) {
        answer(question, (value) => {
          given[i] = value
          left -= 1
          if (left === 0) respond(ok(given))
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
    const record = this.#dependencies.metadata.current.queueByUid(question.uid)
    if (record?.state === 'running') this.ask(record.leader, question, done)
    else this.#dependencies.timers.soon(() => done(undefined))
  }

  #send(node: NodeId): void {
    const asked = this.#batches.get(node)?.asked
    if (asked === undefined) return
    this.#batches.delete(node)
    const texts = asked.map(({ text }) => text)
    askPeer(this.#dependencies.metadata, node, this.#type, texts, (answers) => {
      for (const [i, { done }] of asked.entries()) done(answers.ok ? (answers.value[i] ?? undefined) : undefined)
    })
  }
}
