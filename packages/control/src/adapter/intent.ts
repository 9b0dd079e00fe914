/** Dry runs and confirmed requests of ctl. */
import { EXCEEDED_TEXT, type Intent, type Verdict } from '@warren/operations'
import { CHECKED_PREFIX, type ControlReply, type ControlRequest } from '@warren/rpc'
import { CommandRefusal, type ControlCommand, done, flagOption, textOption } from './command.ts'
import { invalidOption, refused, usage } from './failures.ts'

export function withoutPrefix(request: ControlRequest): ControlRequest {
  return request.command.startsWith(CHECKED_PREFIX)
    ? { ...request, command: request.command.slice(CHECKED_PREFIX.length) }
    : request
}

/** Throws CommandRefusal if the command would ignore the dry run or the confirmation. */
export function intentOf(sent: ControlRequest, command: ControlCommand): Intent | undefined {
  const confirmation = textOption(sent, 'confirmation')
  if (confirmation === undefined && !sent.command.startsWith(CHECKED_PREFIX)) return undefined
  if (command.hasDryRun !== true) throw new CommandRefusal(invalidOption(confirmation ? 'confirmation' : 'dry-run'))
  if (flagOption(sent, 'dry-run') === (confirmation !== undefined)) {
    throw new CommandRefusal(usage('give either --dry-run or --confirmation.'))
  }
  return confirmation === undefined ? { kind: 'dryRun' } : { kind: 'confirmed', confirmation }
}

export function effectsReply({ kind, effects }: Exclude<Verdict, { kind: 'run' }>): ControlReply {
  if (kind === 'dryRun') return done(effects)
  const advice = `To accept this, run the command with --confirmation ${effects.confirmation}`
  return refused([EXCEEDED_TEXT, ...effects.summary, advice].join('\n'))
}
