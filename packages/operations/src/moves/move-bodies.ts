/** The HTTP bodies of the actions that start a job. */
import { ok } from '@warren/kernel'
import { z } from 'zod'
import { type BodyForm, type Converted, invalid } from '../registry/entry-points.ts'
import { JSON_OBJECT } from '../registry/fields.ts'
import { type JOB_INPUT, type MOVE_INPUT, parseDestination, parseSelection } from './move-order.ts'

/** `"all"` is short for `{"all":true}`, and `"origin"` for `{"origin":true}`. */
function withShorthand<Schema extends z.ZodType>(word: string, schema: Schema) {
  return z.preprocess((value) => (value === word ? { [word]: true } : value), schema)
}

const FILTER = z.strictObject({
  contains: z.string().optional(),
  routing_key: z.string().optional(),
  headers: JSON_OBJECT.optional(),
})
const SELECT = withShorthand(
  'all',
  z.strictObject({
    all: z.literal(true).optional(),
    first: z.number().optional().describe('This many messages from the head of the queue'),
    indexes: z.array(z.number()).optional().describe('The messages with these indexes'),
    found: FILTER.optional().describe('The messages that match this filter'),
  }),
)
const TO = withShorthand(
  'origin',
  z.strictObject({
    queue: z.string().optional(),
    exchange: z.string().optional(),
    routing_key: z.string().optional(),
    origin: z.literal(true).optional().describe('The queue that each message was dead-lettered from'),
    nowhere: z.literal(true).optional().describe('Delete the messages'),
  }),
)

const JOB_BODY = z.strictObject({
  select: SELECT,
  rate: z.number().positive().nullish().describe('The maximum number of messages per second'),
  dry_run: z
    .boolean()
    .optional()
    .describe('Only count the messages. The same request below /api/dry-run also reports losses'),
})
const RESTORE_BODY = JOB_BODY.extend({ select: SELECT.default({ all: true }) })
const MOVE_BODY = JOB_BODY.extend({
  to: TO,
  copy: z.boolean().optional().describe('Keep the messages in the source queue'),
})

type JobInput = z.input<typeof JOB_INPUT>

export const JOB_FORM: BodyForm<JobInput> = { schema: JOB_BODY, toInput: jobInput }
export const RESTORE_FORM: BodyForm<JobInput> = { schema: RESTORE_BODY, toInput: jobInput }
export const MOVE_FORM: BodyForm<z.input<typeof MOVE_INPUT>> = {
  schema: MOVE_BODY,
  toInput(body: z.output<typeof MOVE_BODY>) {
    const to = parseDestination({ ...body.to, routingKey: body.to.routing_key })
    if (!to.ok) return invalid(DESTINATION_PROBLEMS[to.error])
    const job = jobInput(body)
    return job.ok ? ok({ ...job.value, to: to.value, isCopy: body.copy === true }) : job
  },
}

const DESTINATION_PROBLEMS = {
  notOne: '"to" must contain exactly one of: queue, exchange, origin, nowhere',
  keyWithoutExchange: '"to.routing_key" requires "to.exchange"',
}

function jobInput(body: z.output<typeof JOB_BODY>): Converted<JobInput> {
  const { found, ...criteria } = body.select
  const entries = Object.entries(found?.headers ?? {})
  if (entries.some(([, value]) => typeof value === 'object')) {
    return invalid('invalid field "select.found.headers": each value must be a string, a number or a boolean')
  }
  const headers = found?.headers && Object.fromEntries(entries.map(([name, value]) => [name, String(value)]))
  const filter = found && { contains: found.contains, routingKey: found.routing_key, headers }
  const select = parseSelection({ ...criteria, filter })
  if (!select.ok) return invalid(`invalid field "select": ${select.error}`)
  return ok({ select: select.value, isDryRun: body.dry_run === true, rate: body.rate ?? undefined })
}
