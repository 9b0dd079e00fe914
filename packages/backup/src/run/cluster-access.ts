/** The cluster as a backup or a restore uses it: questions that are repeated across leader changes, within a deadline. */
import type { NodeId } from '@warren/kernel'
import { type Command, domainErrorText, type Metadata, type QueueRecord } from '@warren/model'
import { BackupError, queueLabel, UnavailableError } from '../backup-error.ts'
import { NO_DATA } from '../format/records.ts'
import type { BackupService } from '../node/backup-service.ts'
import type { Answer, Question, QuestionKind, Questions } from '../node/questions.ts'

/** Several times what a failover takes. */
const PATIENCE_MS = 30_000
const RETRY_MS = 100
/** The queues that are asked at once. Their syncs are shared. */
const QUEUES_AT_ONCE = 64

/** Why an attempt has failed, if the next may succeed. */
export class Setback {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

export interface Answered<Kind extends QuestionKind> {
  readonly value: Questions[Kind][1]
  readonly data: Buffer
}

export class ClusterAccess {
  readonly service: BackupService

  constructor(service: BackupService) {
    this.service = service
  }

  get metadata(): Metadata {
    return this.service.dependencies.metadata.current
  }

  nodeName(node: NodeId): string {
    return this.metadata.member(node)?.name ?? node
  }

  /** Repeats `attempt` until it has no setback, or has had them for too long. */
  async persist<Value>(attempt: () => Promise<Value | Setback>): Promise<Value> {
    const { clock, broker } = this.service.dependencies
    let untilMs: number | undefined
    for (;;) {
      if (broker.isStopped) throw new BackupError('the node is stopping')
      const result = await attempt()
      if (!(result instanceof Setback)) return result
      untilMs ??= clock.nowMs() + PATIENCE_MS
      if (clock.nowMs() >= untilMs) throw new UnavailableError(result.text)
      await this.sleep(RETRY_MS)
    }
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.service.dependencies.timers.after(ms, resolve))
  }

  barrier(): Promise<undefined | Setback> {
    return new Promise((resolve) => {
      this.service.dependencies.metadata.barrier((error) =>
        resolve(error && new Setback(`no metadata quorum: ${error.text}`)),
      )
    })
  }

  /** `command` is built for each attempt. */
  propose(subject: string, command: () => Command): Promise<void> {
    return this.persist(async () => {
      const { metadata, currentActor } = this.service.dependencies
      const outcome = await new Promise<Parameters<Parameters<typeof metadata.propose>[1]>[0]>((resolve) =>
        metadata.propose(command(), resolve, { actor: currentActor?.() }),
      )
      if (outcome.ok) return undefined
      const { error } = outcome
      const text = `${subject}: ${error.kind === 'unavailable' ? error.text : domainErrorText(error).text}`
      if (['unavailable', 'outcomeUnknown', 'homeNodeDown'].includes(error.kind)) return new Setback(text)
      throw new BackupError(text)
    })
  }

  /** Asks the queue's present leader. Resolves to undefined if the queue has been deleted. */
  askLeader<Kind extends QuestionKind>(
    queue: QueueRecord,
    kind: Kind,
    question: Question<Kind>,
    data: Buffer = NO_DATA,
  ): Promise<Answered<Kind> | undefined> {
    return this.persist(async () => {
      const { leader, epoch } = this.metadata.queueByUid(queue.uid) ?? {}
      if (leader === undefined) return undefined
      let unsubscribe = (): void => {}
      // A stream's former leader never answers, and the request would otherwise wait for its timeout.
      const replaced = new Promise<Answer<Kind>>((resolve) => {
        unsubscribe = this.service.dependencies.metadata.onEvents(() => {
          if (this.metadata.queueByUid(queue.uid)?.epoch !== epoch)
            resolve({ kind: 'unavailable', text: 'its leader keeps changing' })
        })
      })
      const answer = await Promise.race([this.service.ask(leader, kind, question, data), replaced])
      unsubscribe()
      return this.outcomeOf(queue, leader, answer)
    })
  }

  /** Throws for a refusal. */
  outcomeOf<Kind extends QuestionKind>(
    queue: QueueRecord,
    node: NodeId,
    answer: Answer<Kind>,
  ): Answered<Kind> | Setback {
    if (answer.kind === 'answered') return { value: answer.value, data: answer.data ?? NO_DATA }
    const text = `${queueLabel(queue)} on node ${this.nodeName(node)}: ${answer.text}`
    if (answer.kind === 'refused') throw new BackupError(text)
    return new Setback(text)
  }
}

export async function inGroups<Item, Value>(
  items: readonly Item[],
  act: (item: Item) => Promise<Value>,
): Promise<Value[]> {
  const values: Value[] = []
  for (let at = 0; at < items.length; at += QUEUES_AT_ONCE) {
    values.push(...(await Promise.all(items.slice(at, at + QUEUES_AT_ONCE).map(act))))
  }
  return values
}
