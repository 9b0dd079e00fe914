/** Groups connections by client-provided name: `orders-worker-1` and `orders-worker-2` are one application. */

import { ok } from '@warren/kernel'
import { z } from 'zod'
import { defineAction, seesUser } from '../registry/action.ts'
import { MONITORING } from '../registry/entry-points.ts'
import { VHOST } from '../registry/fields.ts'
import { gatherRows } from './clients.ts'
import type { Row } from './columns.ts'

/** The suffix that distinguishes instances: a number, the text after `#`, or the suffix of a Kubernetes pod name. */
const INSTANCE = /(?:#.*|-[0-9a-f]{7,10}-[a-z0-9]{5}|[-_.: ]\d+)$/

/** Empty for a connection without a name. */
export function applicationOf(ownName: string): string {
  const name = ownName.replace(INSTANCE, '')
  return name === '' ? ownName : name
}

/** The row needs the columns `user_provided_name` and `details`. An MQTT client is named by its client id. */
export function applicationOfRow({ user_provided_name: given, details }: Row): string {
  const clientId = (details as { readonly client_id?: string } | null | undefined)?.client_id // See `ConnectionFacts`.
  return applicationOf(String(given || (clientId ?? '')))
}

export interface Application {
  readonly name: string
  readonly user: string
  readonly connections: readonly Row[]
}

export type ApplicationFacts = {
  /** Empty for unnamed clients. */
  readonly name: string
  readonly user: string
  readonly vhosts: readonly string[]
  /** Client libraries with their versions. */
  readonly clients: readonly string[]
  /** The number of distinct client hosts. */
  readonly hosts: number
  readonly connections: number
  readonly channels: number
  /** The number of connections that an alarm blocks. */
  readonly blocked: number
}

export function applicationFacts({ name, user, connections }: Application): ApplicationFacts {
  const distinct = (column: string): readonly string[] => [...new Set(connections.map((row) => String(row[column])))]
  return {
    name,
    user,
    vhosts: distinct('vhost'),
    clients: distinct('client'),
    hosts: distinct('peer_host').length,
    connections: connections.length,
    channels: connections.reduce((sum, { channels }) => sum + Number(channels), 0),
    blocked: connections.filter(({ state }) => state === 'blocked').length,
  }
}

/** Sorted by number of connections, descending. */
export function applicationsOf(rows: readonly Row[]): readonly Application[] {
  const groups = Map.groupBy(rows, (row) => JSON.stringify([applicationOfRow(row), row['user']]))
  const applications = Array.from(groups, ([key, connections]) => {
    const [name, user] = JSON.parse(key) as [string, string] // Encoded above.
    return { name, user, connections }
  })
  return applications.sort((one, other) => other.connections.length - one.connections.length)
}

/** The HTTP API derives the rates from the last three. */
const COLUMNS = 'user vhost user_provided_name details client state channels peer_host pid recv_oct send_oct'.split(' ')

export const listApplications = defineAction({
  name: 'listApplications',
  summary: 'List connections grouped by application',
  input: z.object({ vhost: VHOST.optional() }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { vhost }) {
    const { rows, warnings } = await gatherRows(context, { what: 'connections', columns: COLUMNS })
    const visible = rows.filter(
      (row) => seesUser(context, row['user']) && (vhost === undefined || row['vhost'] === vhost),
    )
    return ok({ applications: applicationsOf(visible), warnings })
  },
  commands: [
    {
      name: 'list_applications',
      section: MONITORING,
      summary: 'Lists connected applications, grouped by client-provided connection name',
      fixed: { vhost: undefined },
      banner: 'Listing applications ...',
      output: {
        kind: 'list',
        preset: 'name user vhosts connections channels blocked clients',
        columns: 'name user vhosts connections channels blocked clients hosts',
        rows: ({ applications, warnings }) => ({ rows: applications.map(applicationFacts), warnings }),
      },
      catchesUp: true,
    },
  ],
})
