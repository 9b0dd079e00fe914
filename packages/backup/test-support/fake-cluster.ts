// The cluster as a backup or a restore sees it. The test scripts the answers of the nodes.
import { crc32 } from 'node:zlib'
import { fake, ManualTime } from '@warren/fakes'
import type { BackupService } from '../src/index.ts'

export function answered(value: unknown) {
  return { kind: 'answered', value }
}

export function unavailable(text: string) {
  return { kind: 'unavailable', text }
}

interface FakeQueue {
  readonly uid: number
  readonly vhost: string
  readonly name: string
  readonly leader: string
  readonly epoch: number
  readonly settings: object
}

type Question = Record<string, unknown>

/** Nodes `a` and `b` are running, and `c` is down. */
export class FakeCluster {
  readonly time = new ManualTime()
  readonly queues = new Map<number, FakeQueue>()
  readonly broker = { isStopped: false, isBlocked: () => false, directory: { streams: { crc32 } } }
  readonly asked: { readonly node: string; readonly kind: string; readonly question: Question }[] = []
  /** By the kind of question. Any other question is answered with `true`. */
  readonly answers: Record<string, (question: Question, node: string) => object> = {}
  /** Runs at each read barrier, and may return its error. */
  onBarrier: () => { readonly text: string } | undefined = () => undefined
  #nextUid = 1

  declare(name: string, settings = {}, leader = 'a'): FakeQueue {
    const queue = { uid: this.#nextUid, vhost: '/', name, leader, epoch: 1, settings }
    this.#nextUid += 1
    this.queues.set(queue.uid, queue)
    return queue
  }

  questions(kind: string): Question[] {
    return this.asked.filter((each) => each.kind === kind).map(({ question }) => question)
  }

  get service(): BackupService {
    const view = {
      members: () => ['a', 'b', 'c'].map((id) => ({ id, running: id !== 'c' })),
      member: (id: string) => ({ name: `warren@${id}` }),
      vhost: () => ({}),
      queues: () => this.queues.values(),
      queueByUid: (uid: number) => this.queues.get(uid),
      queue: (vhost: string, name: string) =>
        [...this.queues.values()].find((queue) => queue.vhost === vhost && queue.name === name),
    }
    const metadata = {
      current: view,
      barrier: (done: (error: unknown) => void) => done(this.onBarrier()),
      onEvents: () => () => {},
    }
    const ask = async (node: string, kind: string, question: Question): Promise<object> => {
      this.asked.push({ node, kind, question })
      return this.answers[kind]?.(question, node) ?? answered(true)
    }
    const dependencies = { nodeId: 'a', metadata, broker: this.broker, clock: this.time, timers: this.time }
    return fake<BackupService>({ dependencies, ask })
  }
}
