// The rows of the `commits` benchmark. The clients and the source's leader are on node A, and the target's leader on B.

export interface CommitRow {
  readonly name: string
  readonly text: string
  /** `group` is a consumer group of a super stream with one partition for each client. RabbitMQ has no such groups. */
  readonly source: 'classic' | 'quorum' | 'group'
  /** The type of the queue to which each commit publishes one message. Without it, a commit only acknowledges. */
  readonly target?: 'classic' | 'quorum' | 'stream'
}

export const ROWS: readonly CommitRow[] = [
  { name: 'ack', text: 'one acknowledgement, quorum queue', source: 'quorum' },
  { name: 'classic', text: 'consume and publish, classic queues on two nodes', source: 'classic', target: 'classic' },
  { name: 'quorum', text: 'quorum queue to quorum queue', source: 'quorum', target: 'quorum' },
  { name: 'group-queue', text: 'consumer group to quorum queue', source: 'group', target: 'quorum' },
  { name: 'group-stream', text: 'consumer group to stream', source: 'group', target: 'stream' },
]

export function describeCommits({ text }: CommitRow, clients: number): string {
  return `three nodes, ${text}, ${clients === 1 ? '1 client' : `${clients} clients`}: commits`
}
