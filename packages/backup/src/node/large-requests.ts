/**
 * Requests between nodes whose question and answer may have any size. They share the control lane with heartbeats, so
 * they travel in parts, one at a time.
 */
import { answerPeers, askPeer, BYTES_PAYLOAD, type MetadataAccess, type RequestType } from '@warren/cluster'
import { errorMessage, fail, type NodeId, ok, type Result, type Timer, type Timers } from '@warren/kernel'
import { decodeRecord, encodeRecord, NO_DATA } from '../format/records.ts'

/** A page of messages fits into one part. */
const PART_BYTES = 393_216
/** Long enough for a sync of the slowest disk. The caller repeats the request. */
const TIMEOUT_MS = 10_000
const PART: RequestType<Buffer, Buffer> = {
  name: 'backup',
  question: BYTES_PAYLOAD,
  answer: BYTES_PAYLOAD,
  timeoutMs: TIMEOUT_MS,
}

/** Sends the part of the question at `at`, or, without `questionBytes`, asks for the part of the answer at `at`. */
interface PartHead {
  readonly id: string
  readonly at: number
  readonly questionBytes?: number
}

interface Transfer {
  readonly parts: Buffer[]
  answer: Buffer | undefined
  expiry: Timer | undefined
}

interface LargeRequestDependencies {
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly metadata: MetadataAccess
  readonly timers: Timers
}

export class LargeRequests {
  readonly #dependencies: LargeRequestDependencies
  readonly #answer: (question: Buffer) => Promise<Buffer>
  readonly #transfers = new Map<string, Transfer>()
  #lastNumber = 0

  constructor(dependencies: LargeRequestDependencies, answer: (question: Buffer) => Promise<Buffer>) {
    this.#dependencies = dependencies
    this.#answer = answer
    answerPeers(dependencies.metadata, PART, (payload, respond) => {
      this.#receive(payload).then(
        (bytes) => respond(ok(bytes)),
        (error: unknown) => respond(fail(errorMessage(error))),
      )
    })
  }

  /** After a failure, the question may or may not have had its effect. */
  async ask(node: NodeId, question: Buffer): Promise<Result<Buffer, string>> {
    const { nodeId, incarnation } = this.#dependencies
    this.#lastNumber += 1
    const id = `${nodeId} ${incarnation} ${this.#lastNumber}`
    const questionBytes = question.length
    const parts: Buffer[] = []
    let [sent, received, answerBytes] = [0, 0, 1]
    while (received < answerBytes) {
      const part = question.subarray(sent, sent + PART_BYTES)
      const head: PartHead = part.length > 0 ? { id, at: sent, questionBytes } : { id, at: received }
      const response = await this.#request(node, encodeRecord(head, part))
      if (!response.ok) return response
      sent += part.length
      if (sent < questionBytes) continue
      const { head: total, data } = decodeRecord(response.value)
      answerBytes = Number(total)
      received += data.length
      parts.push(data)
    }
    return ok(parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts)) // One part exists.
  }

  #request(node: NodeId, payload: Buffer): Promise<Result<Buffer, string>> {
    return new Promise((resolve) => {
      askPeer(this.#dependencies.metadata, node, PART, payload, (part) =>
        resolve(part.ok ? part : fail(part.error.text)),
      )
    })
  }

  async #receive(payload: Buffer): Promise<Buffer> {
    const { head, data } = decodeRecord(payload)
    const { id, at, questionBytes } = head as PartHead // Only authenticated members of the cluster send these.
    const known = this.#transfers.get(id)
    if (known === undefined && (at > 0 || questionBytes === undefined)) throw new Error('the transfer has expired')
    const transfer = known ?? { parts: [], answer: undefined, expiry: undefined }
    transfer.expiry?.cancel()
    this.#transfers.delete(id)
    if (questionBytes !== undefined) transfer.parts.push(data)
    if (at + data.length === questionBytes) {
      transfer.answer = await this.#answer(at === 0 ? data : Buffer.concat(transfer.parts.splice(0)))
    }
    const { answer } = transfer
    const from = questionBytes === undefined ? at : 0
    if (answer === undefined || from + PART_BYTES < answer.length) {
      this.#transfers.set(id, transfer)
      transfer.expiry = this.#dependencies.timers.after(TIMEOUT_MS, () => this.#transfers.delete(id))
    }
    return encodeRecord(answer?.length ?? 0, answer?.subarray(from, from + PART_BYTES) ?? NO_DATA)
  }
}
