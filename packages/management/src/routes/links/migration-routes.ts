/**
 * Migration from and to RabbitMQ, like `ctl migrate`. It handles another broker's credentials, so it needs an
 * administrator.
 */
import type { Result } from '@warren/kernel'
import {
  AMQP10_CHOICES,
  finishMigration,
  type MigrationPlan,
  type MigrationRequest,
  migrationOf,
  migrationStatus,
  prepareMigration,
  type Side,
  startMigration,
  takeDefinitions,
  verifyMigration,
} from '@warren/migration'
import { z } from 'zod'
import type { Call } from '../../endpoint/call.ts'
import { FREE_OBJECT, QUERY_FLAG, type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import { importRefusals } from '../../endpoint/permissions.ts'
import { badRequest, HttpError, missing, unavailable } from '../../http/http-error.ts'
import { json, type Reply } from '../../http/reply.ts'
import type { JsonObject } from '../../http/request-body.ts'

const BODY = z
  .strictObject({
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
    definitions: FREE_OBJECT.optional(),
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
type Body = z.infer<typeof BODY>

const VERIFICATION = {
  GET: strictEndpoint('administrator', 'Verify the migration', async (call) =>
    json(known(call, await verifyMigration(call))),
  ),
}

export const MIGRATION_ROUTES: Resources = {
  '/migration': {
    GET: strictEndpoint('administrator', 'Get the status of the migration', status, {
      query: { 'if-any': QUERY_FLAG },
    }),
    PUT: strictEndpoint('administrator', 'Start a migration from or to RabbitMQ', start, { body: BODY, status: [200] }),
    DELETE: strictEndpoint('administrator', 'Finish the migration', finish, {
      query: { force: QUERY_FLAG, 'ignore-uncounted-delayed': QUERY_FLAG },
      status: [200],
    }),
  },
  '/migration/plan': {
    POST: strictEndpoint('administrator', 'Plan a migration without starting it', plan, { body: BODY }),
  },
  '/migration/verification': VERIFICATION,
}

const CONFLICT = 409

/** With `if-any=true`, responds with null instead of 404 if no migration is in progress, for clients that poll. */
async function status(call: Call): Promise<Reply> {
  if (call.query.get('if-any') === 'true' && migrationOf(call.app.metadata) === undefined) return json(null)
  return json(known(call, await migrationStatus(call)))
}

async function plan(call: Call, body: Body): Promise<Reply> {
  const { definitions, vhost = '/' } = body
  const outcome =
    definitions === undefined
      ? await prepareMigration(call, requestOf(call, body))
      : await takeDefinitions(call, definitions, { vhost, isDryRun: true })
  if (!outcome.ok) throw badRequest(outcome.error)
  return json(outcome.value.plan)
}

async function start(call: Call, body: Body): Promise<Reply> {
  const { definitions, vhost = '/' } = body
  const outcome =
    definitions === undefined
      ? await startMigration(call, requestOf(call, body))
      : await takeDefinitions(call, definitions, { vhost, isDryRun: false, refusalOf: importRefusals(call) })
  if (!outcome.ok) throw badRequest(outcome.error)
  return started(outcome.value)
}

/** Status 409 means that the plan has obstacles and nothing was changed. */
function started(value: { readonly plan: MigrationPlan } & JsonObject): Reply {
  return value.plan.obstacles.length === 0 ? json(value) : { kind: 'json', status: CONFLICT, value }
}

async function finish(call: Call): Promise<Reply> {
  requireMigration(call)
  const outcome = await finishMigration(call, {
    isForced: call.query.get('force') === 'true',
    ignoresUncountedDelayed: call.query.get('ignore-uncounted-delayed') === 'true',
  })
  if (!outcome.ok) throw new HttpError(CONFLICT, { error: 'conflict', reason: outcome.error })
  return json(outcome.value)
}

function known<Value>(call: Call, outcome: Result<Value, string>): Value {
  requireMigration(call)
  if (!outcome.ok) throw unavailable(outcome.error)
  return outcome.value
}

function requireMigration({ app }: Call): void {
  if (migrationOf(app.metadata) === undefined) throw missing('no migration is in progress')
}

function requestOf(
  call: Call,
  { address, amqp = [], target, goal, exclude, include, restart_ttl, amqp10 }: Body,
): MigrationRequest {
  const given = typeof amqp === 'string' ? amqp.split(',') : amqp
  return {
    api: address,
    amqp: given.map((one) => one.trim()).filter((one) => one !== ''),
    goal: goalOf({ target, goal }),
    exclude,
    include,
    restartsTtl: restart_ttl,
    amqp10,
    user: call.caller.user,
    refusalOf: importRefusals(call),
  }
}

function goalOf({ target, goal }: { target?: string | undefined; goal?: Side | undefined }): Side {
  return goal ?? (target === 'rabbitmq' ? 'there' : 'here')
}
