/** migrate: moves definitions and messages from RabbitMQ to Warren step by step, and back. */

import {
  AMQP10_CHOICES,
  finishStep,
  handoverStep,
  planStep,
  rehearseStep,
  startStep,
  statusStep,
  verifyStep,
} from '@warren/migration'
import { isJsonObject, type Outcome, parseDefinitionsText, recordedKind, runAction } from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import { accepted, runRecordingRefusal } from '../../adapter/action-command.ts'
import {
  type AppContext,
  type ControlCommandTable,
  done,
  flagOption,
  GENERAL_OPTIONS,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, usage } from '../../adapter/failures.ts'
import { recordRefusedChange } from '../../adapter/refused-changes.ts'

export const MIGRATE_COMMANDS: ControlCommandTable = {
  migrate: {
    needs: 'running',
    run: (context) => (isChange(context) ? runRecordingRefusal(context, migrate) : migrate(context)),
  },
}

interface Step {
  readonly takesAddress: boolean
  readonly options: readonly string[]
  run(context: AppContext): Promise<Outcome<Json>>
}

const MOVE_OPTIONS = ['amqp', 'amqp10', 'exclude', 'include', 'restart-ttl']

const FINISH_OPTIONS = ['force', 'ignore-uncounted-delayed']
const STEPS: Readonly<Record<string, Step>> = {
  plan: { takesAddress: true, options: MOVE_OPTIONS, run: (context) => move(context, planStep, 'warren') },
  rehearse: {
    takesAddress: true,
    options: MOVE_OPTIONS,
    run: (context) =>
      runAction(context, rehearseStep, { ...moveInput(context), address: context.request.arguments[1] ?? '' }),
  },
  start: { takesAddress: true, options: MOVE_OPTIONS, run: (context) => move(context, startStep, 'warren') },
  back: {
    takesAddress: true,
    options: [...MOVE_OPTIONS, 'dry-run'],
    run: (context) => move(context, flagOption(context.request, 'dry-run') ? planStep : startStep, 'rabbitmq'),
  },
  status: { takesAddress: false, options: [], run: (context) => runAction(context, statusStep, {}) },
  handover: { takesAddress: false, options: [], run: (context) => runAction(context, handoverStep, {}) },
  verify: { takesAddress: false, options: [], run: (context) => runAction(context, verifyStep, {}) },
  finish: {
    takesAddress: false,
    options: FINISH_OPTIONS,
    run: (context) =>
      runAction(
        context,
        finishStep,
        Object.fromEntries(FINISH_OPTIONS.map((name) => [name, flagOption(context.request, name)])),
      ),
  },
}
/** With a definitions file in place of an address. ctl reads the file and sends its text as an option. */
const FILE_STEPS: Readonly<Record<string, Step>> = {
  plan: { takesAddress: false, options: ['definitions'], run: (context) => takeFile(context, planStep) },
  start: { takesAddress: false, options: ['definitions'], run: (context) => takeFile(context, startStep) },
}

async function migrate(context: AppContext): Promise<ControlReply> {
  const { request } = context
  const [name = '', ...rest] = request.arguments
  const isFile = request.options['definitions'] !== undefined
  const steps = isFile ? FILE_STEPS : STEPS
  const step = Object.hasOwn(steps, name) ? steps[name] : undefined
  if (step === undefined) return badArgument(`the step must be one of ${Object.keys(steps).join(', ')}`)
  if (rest.length > (step.takesAddress ? 1 : 0)) return usage('too many arguments.')
  const stray = Object.keys(request.options).find((option) => ![...GENERAL_OPTIONS, ...step.options].includes(option))
  if (stray !== undefined) return usage(`--${stray} cannot be used with migrate ${name}${isFile ? ' and a file' : ''}.`)
  if (!isFile && vhostOption(request) !== '/')
    return usage('--vhost applies to a definitions file only: a migration covers all virtual hosts.')
  const amqp10 = request.options['amqp10']
  if (amqp10 !== undefined && !AMQP10_CHOICES.some((choice) => choice === amqp10))
    return badArgument(`--amqp10 must be one of ${AMQP10_CHOICES.join(', ')}`)
  await context.app.barrier() // Best effort.
  const outcome = await step.run(context)
  if (isChange(context)) {
    if (!outcome.ok) recordRefusedChange(context, recordedKind(outcome.error))
    else if (hasObstacles(outcome.value)) recordRefusedChange(context, 'conflict')
  }
  return done(accepted(outcome))
}

/** The steps plan, status and verify only read, so their failures get no entry in the history. */
function isChange({ request }: AppContext): boolean {
  return ['rehearse', 'start', 'back', 'handover', 'finish'].includes(request.arguments[0] ?? '')
}

/** A step whose plan has obstacles is refused, although it returns the plan instead of an error. */
function hasObstacles(result: Json): boolean {
  const plan = isJsonObject(result) ? result['plan'] : undefined
  const obstacles = isJsonObject(plan) ? plan['obstacles'] : undefined
  return Array.isArray(obstacles) && obstacles.length > 0
}

async function takeFile(context: AppContext, step: typeof planStep): Promise<Outcome<Json>> {
  const definitions = accepted(parseDefinitionsText(textOption(context.request, 'definitions') ?? ''))
  return runAction(context, step, { definitions, vhost: vhostOption(context.request) })
}

function move(context: AppContext, step: typeof planStep, target: 'warren' | 'rabbitmq'): Promise<Outcome<Json>> {
  return runAction(context, step, { ...moveInput(context), address: context.request.arguments[1], target })
}

function moveInput({ request }: AppContext) {
  const [amqp, exclude, include] = ['amqp', 'exclude', 'include'].map((name) => textOption(request, name))
  const amqp10 = AMQP10_CHOICES.find((choice) => choice === textOption(request, 'amqp10'))
  const restart_ttl = flagOption(request, 'restart-ttl') || undefined
  return { amqp, amqp10, exclude, include, restart_ttl }
}
