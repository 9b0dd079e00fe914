/** The commands that report problems: attention and diagnosis. */

import { attention, diagnosis, type Finding } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { actionCommand } from '../../adapter/action-command.ts'
import { type AppContext, type ControlCommandTable, caughtUp, DONE } from '../../adapter/command.ts'

export const FINDING_COMMANDS: ControlCommandTable = {
  attention: caughtUp(actionCommand(attention, { arguments: 0, input: () => ({}), reply: findingRows }).run),
  diagnosis: actionCommand(diagnosis, { arguments: 1, input: () => ({}), reply: findingRows }),
}

function findingRows(findings: readonly Finding[], { emitRow }: AppContext): ControlReply {
  for (const { object, ...finding } of findings) {
    emitRow({ ...finding, object: object.kind === 'queue' ? `${object.vhost}: ${object.name}` : object.name })
  }
  return DONE
}
