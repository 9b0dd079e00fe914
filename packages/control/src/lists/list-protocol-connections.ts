/** The commands that list the connections of one protocol, with the columns of RabbitMQ's plugins. */

import { ABSENT, CONNECTION_COLUMNS, isJsonObject, listClients, type Row } from '@warren/operations'
import { resultOf } from '../adapter/action-command.ts'
import type { AppContext } from '../adapter/command.ts'
import { chosenColumns, type Listed } from './columns.ts'

interface ProtocolList {
  /** The protocol's label in metrics. */
  readonly label: string
  /** Absent: connections of both transports. */
  readonly isWeb?: boolean
  readonly preset: readonly string[]
  /** The columns that the protocol reports in `ConnectionFacts.details`. */
  readonly details: readonly string[]
}

const MQTT = {
  label: 'mqtt',
  preset: ['client_id', 'conn_name'],
  details: ['client_id', 'clean_sess', 'will_msg', 'exchange', 'prefetch', 'subscriptions', 'messages_unacknowledged'],
}
const STOMP = {
  label: 'stomp',
  preset: ['session_id', 'conn_name'],
  details: ['session_id', 'version', 'implicit_connect'],
}

export const PROTOCOL_LISTS: Readonly<Record<string, ProtocolList>> = {
  list_mqtt_connections: { ...MQTT, isWeb: false },
  list_web_mqtt_connections: { ...MQTT, isWeb: true },
  list_stomp_connections: { ...STOMP, isWeb: false },
  list_web_stomp_connections: { ...STOMP, isWeb: true },
  list_amqp10_connections: { label: 'amqp10', preset: ['pid'], details: ['container_id'] },
}

/** The plugins' names for columns of `list_connections`. */
const ALIASES: Readonly<Record<string, string>> = {
  conn_name: 'name',
  connection: 'pid',
  connection_state: 'state',
  auth_login: 'user',
}

export async function listProtocolConnections(context: AppContext, list: ProtocolList): Promise<Listed> {
  const known = [...Object.keys(CONNECTION_COLUMNS), ...Object.keys(ALIASES), ...list.details]
  const columns = chosenColumns(context.request.columns, known, list.preset)
  const common = columns.filter((column) => !list.details.includes(column)).map((column) => ALIASES[column] ?? column)
  const query = { what: 'connections', columns: [...common, 'protocol_label', 'web_socket', 'details'] } as const
  const { rows, warnings } = await resultOf(context, listClients, query)
  const isListed = (row: Row): boolean =>
    row['protocol_label'] === list.label && (list.isWeb === undefined || row['web_socket'] === list.isWeb)
  const shown = (row: Row): Row => {
    const cells: Row = { ...row, ...(isJsonObject(row['details']) ? row['details'] : {}) }
    return Object.fromEntries(columns.map((column) => [column, cells[ALIASES[column] ?? column] ?? ABSENT]))
  }
  return { rows: rows.filter(isListed).map(shown), warnings }
}
