/** The commands that report problems and mute them. */

import { type ActionInput, attention, diagnosis, type Finding, muteFinding } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { actionCommand } from '../../adapter/action-command.ts'
import {
  type AppContext,
  type ControlCommand,
  type ControlCommandTable,
  caughtUp,
  DONE,
  flagOption,
  vhostOption,
} from '../../adapter/command.ts'

export const FINDING_COMMANDS: ControlCommandTable = {
  attention: caughtUp(
    actionCommand(attention, {
      arguments: 0,
      input: ({ request }) => ({ includesMuted: flagOption(request, 'muted') }),
      reply: (findings, context) =>
        findingRows(
          findings.filter(({ muted = false }) => muted === flagOption(context.request, 'muted')),
          context,
        ),
    }).run,
  ),
  mute_finding: muteCommand(true),
  unmute_finding: muteCommand(false),
  diagnosis: actionCommand(diagnosis, { arguments: 1, input: () => ({}), reply: findingRows }),
}

function muteCommand(muted: boolean): ControlCommand {
  type Code = ActionInput<typeof muteFinding>['code'] // The action validates it.
  const command = actionCommand(muteFinding, {
    arguments: 2,
    input: ({ request }, code, name) => ({ code: code as Code, name, vhost: vhostOption(request), muted }),
  })
  return caughtUp(command.run)
}

function findingRows(findings: readonly Finding[], { emitRow }: AppContext): ControlReply {
  for (const { object, ...finding } of findings) {
    emitRow({ ...finding, object: object.kind === 'queue' ? `${object.vhost}: ${object.name}` : object.name })
  }
  return DONE
}
