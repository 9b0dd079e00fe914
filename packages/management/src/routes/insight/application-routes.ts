/** Connections grouped by application: the client-provided name without its instance suffix. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { APPLICATION_COLUMNS, type Application, applicationFacts, applicationsOf } from '@warren/operations'
import type { Call } from '../../endpoint/call.ts'
import { type Resources, strictEndpoint } from '../../endpoint/endpoint.ts'
import type { Reply } from '../../http/reply.ts'
import type { JsonObject } from '../../http/request-body.ts'
import { unknownRate } from '../../views/rates.ts'
import { selected } from '../../views/selection.ts'
import { CONNECTIONS_QUERY, rowsOf } from '../client-routes.ts'

const LIST = {
  GET: strictEndpoint('management', 'List connections grouped by application', listApplications, {
    query: CONNECTIONS_QUERY,
  }),
}

export const APPLICATION_ROUTES: Resources = { '/applications': LIST, '/applications/:vhost': LIST }

/** Processing this many connections takes a few milliseconds. */
const AT_ONCE = 500

async function listApplications(call: Call): Promise<Reply> {
  const columns = [...APPLICATION_COLUMNS, 'pid', 'recv_oct', 'send_oct']
  const shown: JsonObject[] = []
  let looked = 0
  for (const application of applicationsOf(await rowsOf(call, 'connections', { columns }))) {
    looked += application.connections.length
    if (looked > AT_ONCE) {
      looked = 0
      await nextTurn()
    }
    shown.push({ ...applicationFacts(application), ...traffic(call, application) })
  }
  return selected(shown, call.query, true)
}

/** Sums the rates of the connections that have two samples. The rate is unknown if none has. */
function traffic({ growthOf, query }: Call, { connections }: Application): JsonObject {
  const rates = connections.map((row) => {
    const bytes = { recv_oct: Number(row['recv_oct']), send_oct: Number(row['send_oct']) }
    return growthOf(`connection ${String(row['pid'])}`, bytes).rates
  })
  const sum = (counter: string): JsonObject => {
    const known = rates.flatMap((one) => one[counter] ?? [])
    return { rate: known.length === 0 ? unknownRate(query) : known.reduce((total, rate) => total + rate) }
  }
  return { recv_oct_details: sum('recv_oct'), send_oct_details: sum('send_oct') }
}
