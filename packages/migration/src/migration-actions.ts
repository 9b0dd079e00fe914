/** The steps of a migration as operator actions. They handle another broker's credentials, so they need an administrator. */
import { ok, type Result } from '@warren/kernel'
import {
  type ActionContext,
  defineAction,
  importRefusalsOf,
  JSON_OBJECT,
  type Outcome,
  refusal,
  unavailable,
} from '@warren/operations'
import { z } from 'zod'
import { finishMigration } from './finish-migration.ts'
import { handOverLinks } from './hand-over-links.ts'
import { prepareMigration, rehearseMigration, startMigration, takeDefinitions } from './migrate.ts'
import type { MigrationPlan } from './migration-plan.ts'
import { type MigrationStatus, migrationStatus } from './migration-status.ts'
import { AMQP10_CHOICES, directionOf, migrationOf, NO_MIGRATION, type Side } from './state/migration-record.ts'
import type { MigrationRequest } from './state/migration-request.ts'
import { verifyMigration } from './verify-migration.ts'

const REQUEST = z
  .object({
    address: z.string().optional().describe('The HTTP API of RabbitMQ: http://USER:PASSWORD@HOST:15672'),
    amqp: z.union([z.string(), z.array(z.string())], 'expected an address or an array of addresses').optional(),
    amqp10: z.enum(AMQP10_CHOICES).optional().describe("Whether RabbitMQ's messages are inspected over AMQP 1.0"),
    exclude: z.string().optional(),
    include: z.string().optional(),
    restart_ttl: z.boolean().optional(),
    target: z
      .enum(['warren', 'rabbitmq'])
      .optional()
      .describe('The broker that receives the messages; warren by default'),
    goal: z.enum(['here', 'there']).optional().describe('The former form of target: here is Warren, there is RabbitMQ'),
    definitions: JSON_OBJECT.optional(),
    vhost: z.string().optional(),
  })
  .refine(
    ({ target, goal }) => target === undefined || goal === undefined || goal === goalOf({ target }),
    '"target" and "goal" name different brokers',
  )
  .refine(
    ({ definitions, vhost: _vhost, target, goal, ...others }) =>
      definitions === undefined || (Object.keys(others).length === 0 && goalOf({ target, goal }) === 'here'),
    '"definitions" cannot be combined with "address", "amqp", "amqp10", "exclude", "include", "restart_ttl" or the target "rabbitmq"',
  )
  .refine(
    ({ definitions, vhost }) => vhost === undefined || definitions !== undefined,
    '"vhost" requires "definitions"',
  )

const permission = { tag: 'administrator' } as const
const ROUTE = { section: 'Migration', responds: 'json' } as const
const FLAG = z.boolean().default(false)

/** With `if-any`, the result is null instead of an error if no migration is in progress, for clients that poll. */
export const statusStep = defineAction({
  name: 'migrationStatus',
  summary: 'Get the status of the migration',
  input: z.object({ 'if-any': FLAG }),
  destroys: false,
  permission,
  async run(context, input): Promise<Outcome<MigrationStatus | null>> {
    if (input['if-any'] && migrationOf(context.app.metadata) === undefined) return ok(null)
    return inProgress(context, await migrationStatus(context))
  },
  route: { ...ROUTE, at: 'GET /migration' },
})

export const planStep = defineAction({
  name: 'planMigration',
  summary: 'Plan a migration without starting it',
  input: REQUEST,
  destroys: false,
  permission,
  async run(context, { definitions, vhost = '/', ...input }): Promise<Outcome<{ readonly plan: MigrationPlan }>> {
    if (definitions !== undefined)
      return orRejected(await takeDefinitions(context, definitions, { vhost, isDryRun: true }))
    const prepared = orRejected(await prepareMigration(context, requestOf(context, input)))
    return prepared.ok
      ? ok({ plan: prepared.value.plan, ...(goalOf(input) === 'there' && directionOf('there')) })
      : prepared
  },
  route: { ...ROUTE, at: 'POST /migration/plan', field: 'plan' },
})

/** Nothing is changed if the plan has obstacles. */
export const startStep = defineAction({
  name: 'startMigration',
  summary: 'Start a migration from or to RabbitMQ',
  input: REQUEST,
  destroys: false,
  permission,
  async run(context, { definitions, vhost = '/', ...input }) {
    const started = await (definitions === undefined
      ? startMigration(context, requestOf(context, input))
      : takeDefinitions(context, definitions, { vhost, isDryRun: false, ...importRefusalsOf(context) }))
    return started.ok ? ok(started.value) : refusal('rejected', started.error)
  },
  route: { ...ROUTE, at: 'PUT /migration', isConflict: ({ plan }) => plan.obstacles.length > 0 },
})

export const rehearseStep = defineAction({
  name: 'rehearseMigration',
  summary: "Copy RabbitMQ's definitions to this cluster, without changing RabbitMQ or taking its messages",
  input: z.object({
    address: z.string().describe('The HTTP API of RabbitMQ: http://USER:PASSWORD@HOST:15672'),
    amqp: REQUEST.shape.amqp,
    amqp10: REQUEST.shape.amqp10,
    exclude: REQUEST.shape.exclude,
    include: REQUEST.shape.include,
    restart_ttl: REQUEST.shape.restart_ttl,
  }),
  destroys: false,
  permission,
  run: async (context, input) => orRejected(await rehearseMigration(context, requestOf(context, input))),
  route: { ...ROUTE, at: 'POST /migration/rehearsal', isConflict: ({ plan }) => plan.obstacles.length > 0 },
})

export const handoverStep = defineAction({
  name: 'handOverLinks',
  summary: 'Hand over the shovels and federation links that involve other brokers',
  destroys: false,
  permission,
  async run(context) {
    if (migrationOf(context.app.metadata) === undefined) return refusal('missing', NO_MIGRATION)
    const handed = await handOverLinks(context, callerOf(context))
    return handed.ok ? handed : refusal('conflict', handed.error)
  },
  route: { ...ROUTE, at: 'POST /migration/handover' },
})

export const verifyStep = defineAction({
  name: 'verifyMigration',
  summary: 'Verify the migration',
  destroys: false,
  permission,
  run: async (context) => inProgress(context, await verifyMigration(context)),
  route: { ...ROUTE, at: 'GET /migration/verification' },
})

export const finishStep = defineAction({
  name: 'finishMigration',
  summary: 'Finish the migration',
  input: z.object({ force: FLAG, 'ignore-uncounted-delayed': FLAG }),
  destroys: false,
  permission,
  async run(context, { force: isForced, 'ignore-uncounted-delayed': ignoresUncountedDelayed }) {
    if (migrationOf(context.app.metadata) === undefined) return refusal('missing', NO_MIGRATION)
    const finished = await finishMigration(context, { isForced, ignoresUncountedDelayed })
    return finished.ok ? finished : refusal('conflict', finished.error)
  },
  route: { ...ROUTE, at: 'DELETE /migration' },
})

export const MIGRATION_ACTIONS = [statusStep, startStep, finishStep, planStep, rehearseStep, handoverStep, verifyStep]

function orRejected<Value>(result: Result<Value, string>): Outcome<Value> {
  return result.ok ? result : refusal('rejected', result.error)
}

function inProgress<Value>({ app }: ActionContext, result: Result<Value, string>): Outcome<Value> {
  if (migrationOf(app.metadata) === undefined) return refusal('missing', NO_MIGRATION)
  return result.ok ? result : unavailable(result.error)
}

function requestOf(context: ActionContext, input: z.output<typeof REQUEST>): MigrationRequest {
  const { address: api, amqp = [], exclude, include, restart_ttl: restartsTtl, amqp10 } = input
  const addresses = (typeof amqp === 'string' ? amqp.split(',') : amqp).map((one) => one.trim()).filter(Boolean)
  return { api, amqp: addresses, goal: goalOf(input), exclude, include, restartsTtl, amqp10, ...callerOf(context) }
}

function callerOf(context: ActionContext): Pick<MigrationRequest, 'user' | 'refusalOf' | 'refusalOfResult'> {
  return { user: context.user?.principal, ...importRefusalsOf(context) }
}

function goalOf({ target, goal }: { target?: string | undefined; goal?: Side | undefined }): Side {
  return goal ?? (target === 'rabbitmq' ? 'there' : 'here')
}
