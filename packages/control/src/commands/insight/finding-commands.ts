/** What needs somebody's attention, and why a queue grows: attention diagnosis. */
import { clusterAttention, diagnoseQueue, type Finding } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type AppContext, type ControlCommandTable, DONE, exactArguments } from '../../adapter/command.ts'
import { queueRefusal, refused } from '../../adapter/failures.ts'
import { findQueue } from '../queues/queue-commands.ts'

export const FINDING_COMMANDS: ControlCommandTable = {
  attention: {
    needs: 'running',
    async run(context) {
      exactArguments(context.request, 0)
      await context.app.barrier()
      return rows(context, await clusterAttention(context, { sees: () => true, isWhole: true }))
    },
  },
  diagnosis: {
    needs: 'running',
    async run(context) {
      exactArguments(context.request, 1)
      const record = await findQueue(context)
      if (record === undefined) return queueRefusal('Queue not found')
      const findings = await diagnoseQueue(context, record)
      return findings.ok ? rows(context, findings.value) : refused(findings.error.text)
    },
  },
}

function rows({ emitRow }: AppContext, findings: readonly Finding[]): ControlReply {
  for (const { object, ...finding } of findings) {
    emitRow({ ...finding, object: object.kind === 'queue' ? `${object.vhost}: ${object.name}` : object.name })
  }
  return DONE
}
