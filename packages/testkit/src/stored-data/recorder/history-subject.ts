// The history of changes. The other subjects have filled it, partly before the snapshot of `recordSavedMessages`.
import { until } from '../../nodes/index.ts'
import { listChanges, withChannelOf } from '../fixture-clients.ts'
import { numbered, type Recording } from './recording.ts'

/** The name must not contain 'deleted', for which stored-data.test.ts searches the Raft log to find a deleted user. */
const QUEUE = 'history.orders'
const EXCLUSIVE = 'history.exclusive'
/** The entries that a node reports after the request has ended. */
const REPORTED = [
  { name: QUEUE, action: 'purge', messages: 3 },
  { name: QUEUE, action: 'create', outcome: 'refused' },
  { name: QUEUE, action: 'delete', messages: 2 },
  { name: EXCLUSIVE, action: 'delete', cause: 'connection_closed' },
]

/** Adds a purge, a refusal, a deletion with messages and an automatic one, and copies the history to the manifest. */
export async function recordChangeHistory(recording: Recording): Promise<void> {
  const [one, two] = [recording.node(1), recording.node(2)]
  await withChannelOf(two, '/', (channel) => channel.assertQueue(QUEUE))
  await recording.publish(numbered(QUEUE, 3))
  await withChannelOf(one, '/', (channel) => channel.purgeQueue(QUEUE))
  const redeclaring = withChannelOf(one, '/', (channel) => channel.assertQueue(QUEUE, { maxLength: 1 }))
  await redeclaring.catch(() => undefined) // `REPORTED` requires the refusal.
  await recording.publish(numbered(QUEUE, 2))
  await recording.api('DELETE', ['queues', '/', QUEUE])
  await withChannelOf(one, '/', (channel) => channel.assertQueue(EXCLUSIVE, { exclusive: true }))

  await until('the history has the reported changes', async () => {
    const changes = await listChanges(one)
    recording.manifest.changes = changes
    return REPORTED.every((wanted) =>
      changes.some((change) => Object.entries(wanted).every(([field, value]) => change[field] === value)),
    )
  })
}
