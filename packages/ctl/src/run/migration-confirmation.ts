/** On a terminal, `ctl migrate start ADDRESS` shows its plan and asks before it takes messages from RabbitMQ. */
import type { ExecuteOptions } from '@warren/rpc/client'
import { obstaclesOf, planSummary } from '../commands/links/link-specs.ts'
import { factsBelow, isFacts } from '../output/facts.ts'
import { EXIT_UNAVAILABLE } from '../spec/exit-code.ts'
import type { CtlRun } from './ctl-run.ts'
import { commandFailed } from './node-request.ts'

const QUESTION = [
  'This moves the messages above out of RabbitMQ, beginning at once with the queues that have no consumers.\n',
  'To try Warren without changing RabbitMQ, use ctl migrate rehearse.\n',
  'Start the migration? [y/N] ',
].join('')

/** A `start` without an address repeats a migration that was confirmed before, or imports a file. */
export async function executeConfirmed(given: ExecuteOptions, run: CtlRun): ReturnType<CtlRun['executeControl']> {
  const [step, ...rest] = given.request.arguments
  if (step !== 'start') return run.executeControl(given)
  const { yes, ...options } = given.request.options
  const start = { ...given, request: { ...given.request, options } }
  const { readAnswer } = run.password
  if (yes === true || rest.length === 0 || readAnswer === undefined) return run.executeControl(start)

  const request = { ...start.request, arguments: ['plan', ...rest] }
  const planned = await run.executeControl({ ...start, request, onRow: () => undefined })
  if (!planned.ok || !isFacts(planned.value) || obstaclesOf(planned.value).length > 0) return planned
  // Standard error keeps the question out of JSON output.
  run.output.writeError(`${planSummary(factsBelow(planned.value, 'plan'), planned.value)}${QUESTION}`)
  if (/^y(?:es)?$/i.test((await readAnswer())?.trim() ?? '')) return run.executeControl(start)
  return commandFailed(EXIT_UNAVAILABLE, 'The migration was not started, and nothing was changed.')
}
