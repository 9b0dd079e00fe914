/** Deletes a super stream's exchange and partitions. */
import { ok } from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import { z } from 'zod'
import { effectsOfCommands } from '../effects/command-effects.ts'
import { logDeletedQueues } from '../node/deleted-queues.ts'
import { defineAction } from '../registry/action.ts'
import { proposeAll } from '../registry/run-action.ts'
import { partitionRecords } from '../streams/partitions.ts'
import { partitionsOf, SUPER_STREAM, type SuperStream } from '../streams/super-stream-actions.ts'

/** The result is the partitions that were deleted. */
export const deleteSuperStream = defineAction({
  name: 'deleteSuperStream',
  summary: 'Delete a super stream and its partitions',
  input: z.object(SUPER_STREAM),
  destroys: true,
  permission: {
    tag: 'management',
    resources({ vhost, name }, metadata) {
      const partitions = partitionRecords(metadata, vhost, name)
      if (partitions === undefined) return []
      const onPartitions = partitions.map(
        ({ name: queue }) => ({ access: 'configure', kind: 'queue', name: queue }) as const,
      )
      return [{ access: 'configure', kind: 'exchange', name }, ...onPartitions]
    },
    text: 'configure the exchange and its partitions',
  },
  async run(context, superStream) {
    const partitions = partitionsOf(context, superStream)
    if (!partitions.ok) return partitions
    const outcome = await proposeAll(context, deletionCommands(superStream, partitions.value))
    const deleted = partitions.value.filter(({ uid }) => context.app.metadata.queueByUid(uid) === undefined)
    logDeletedQueues(context.log, 'super stream deleted', deleted)
    return outcome.ok ? ok(deleted) : outcome
  },
  dryRun(context, superStream) {
    const partitions = partitionsOf(context, superStream)
    return partitions.ok ? effectsOfCommands(context, deletionCommands(superStream, partitions.value)) : partitions
  },
  commands: [
    {
      name: 'delete_super_stream',
      section: 'Streams',
      summary: 'Deletes a super stream with its partitions and their messages',
      usage: '<super-stream> [--vhost <vhost>]',
      arguments: [{ name: 'super-stream', text: 'super stream name', field: 'name' }],
      banner: 'Deleting a super stream ...',
      output: { kind: 'text', text: 'Super stream <super-stream> has been deleted\n' },
      refusesEmpty: 'super stream name',
    },
  ],
})

function deletionCommands({ vhost, name }: SuperStream, partitions: readonly QueueRecord[]): readonly Command[] {
  return [
    ...partitions.map(
      ({ name: queue, uid }): Command => ({ kind: 'deleteQueue', vhost, name: queue, uid, force: false }),
    ),
    { kind: 'deleteExchange', vhost, name, ifUnused: false },
  ]
}
