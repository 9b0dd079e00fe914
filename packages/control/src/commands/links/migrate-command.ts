/** migrate: moves definitions and messages from RabbitMQ to Warren step by step, and back. */

import {
  AMQP10_CHOICES,
  directionOf,
  finishMigration,
  type MigrationRequest,
  migrationStatus,
  prepareMigration,
  type Side,
  startMigration,
  takeDefinitions,
  verifyMigration,
} from '@warren/migration'
import { parseDefinitions } from '@warren/operations'
import type { ControlReply, ControlRequest, Json } from '@warren/rpc'
import {
  type AppContext,
  type ControlCommandTable,
  done,
  flagOption,
  GENERAL_OPTIONS,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, refused, usage } from '../../adapter/failures.ts'

export const MIGRATE_COMMANDS: ControlCommandTable = { migrate: { needs: 'running', run: migrate } }

type Outcome = { readonly ok: true; readonly value: Json } | { readonly ok: false; readonly error: string }

interface Step {
  readonly takesAddress: boolean
  readonly options: readonly string[]
  run(context: AppContext): Promise<Outcome>
}

const MOVE_OPTIONS = ['amqp', 'amqp10', 'exclude', 'include', 'restart-ttl']

const STEPS: Readonly<Record<string, Step>> = {
  plan: { takesAddress: true, options: MOVE_OPTIONS, run: (context) => plan(context, 'here') },
  start: {
    takesAddress: true,
    options: MOVE_OPTIONS,
    run: (context) => startMigration(context, requestOf(context.request, 'here')),
  },
  back: {
    takesAddress: true,
    options: [...MOVE_OPTIONS, 'dry-run'],
    run: (context) =>
      flagOption(context.request, 'dry-run')
        ? plan(context, 'there')
        : startMigration(context, requestOf(context.request, 'there')),
  },
  status: { takesAddress: false, options: [], run: migrationStatus },
  verify: { takesAddress: false, options: [], run: verifyMigration },
  finish: {
    takesAddress: false,
    options: ['force', 'ignore-uncounted-delayed'],
    run: (context) =>
      finishMigration(context, {
        isForced: flagOption(context.request, 'force'),
        ignoresUncountedDelayed: flagOption(context.request, 'ignore-uncounted-delayed'),
      }),
  },
}

/** With a definitions file in place of an address. ctl reads the file and sends its text as an option. */
const FILE_STEPS: Readonly<Record<string, Step>> = {
  plan: { takesAddress: false, options: ['definitions'], run: (context) => takeFile(context, true) },
  start: { takesAddress: false, options: ['definitions'], run: (context) => takeFile(context, false) },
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
  return outcome.ok ? done(outcome.value) : refused(outcome.error)
}

async function plan(context: AppContext, goal: Side): Promise<Outcome> {
  const prepared = await prepareMigration(context, requestOf(context.request, goal))
  if (!prepared.ok) return prepared
  return { ok: true, value: { plan: prepared.value.plan, ...(goal === 'there' ? directionOf(goal) : {}) } }
}

async function takeFile(context: AppContext, isDryRun: boolean): Promise<Outcome> {
  const document = parseDefinitions(textOption(context.request, 'definitions') ?? '')
  if (!document.ok) return { ok: false, error: `Failed to deserialise input (format: JSON): ${document.error}` }
  return takeDefinitions(context, document.value, { vhost: vhostOption(context.request), isDryRun })
}

function requestOf(request: ControlRequest, goal: Side): MigrationRequest {
  const amqp = textOption(request, 'amqp')?.split(',') ?? []
  return {
    api: request.arguments[1],
    amqp: amqp.map((one) => one.trim()).filter((one) => one !== ''),
    goal,
    exclude: textOption(request, 'exclude'),
    include: textOption(request, 'include'),
    amqp10: AMQP10_CHOICES.find((choice) => choice === textOption(request, 'amqp10')),
    restartsTtl: flagOption(request, 'restart-ttl') || undefined,
  }
}
