import type { JSX } from 'preact'
import { Chart } from '../../parts/chart/chart.tsx'
import { historyQuery, rateSeries } from '../../parts/chart/history.ts'
import { RangeChoice, rangeOf } from '../../parts/chart/range.tsx'
import { Arguments, Facts, Section } from '../../parts/facts.tsx'
import { columnsQuery } from '../../parts/list/column.ts'
import { relevantColumns } from '../../parts/list/common-columns.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { At } from '../../parts/time.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import type { Channel, Connection, Counted } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { bytesText, countText, trafficText } from '../../text/amounts.ts'
import { CHANNEL_COLUMNS, channelKey } from './channel-columns.tsx'
import { confirmClose, mayClose } from './close-connections.ts'
import { ConnectionState, libraryOf } from './connection-columns.tsx'

export function ConnectionPage({ name }: { readonly name: string }): JSX.Element {
  const path = withQuery(apiPath('connections', name), historyQuery(['data_rates'], rangeOf()))
  const { value: connection, error } = useLive<Connection>(path)
  const columns = relevantColumns(CHANNEL_COLUMNS)
  const channels = useLive<readonly Channel[]>(
    withQuery(apiPath('connections', name, 'channels'), columnsQuery(columns)),
  ).value
  return (
    <>
      <PageHead
        above={['Connections', hashOf(['connections'])]}
        name={connection?.user_provided_name ?? name}
        actions={
          connection === undefined || !mayClose(connection) ? null : (
            <button
              type="button"
              class="danger"
              onClick={() => confirmClose([connection], () => go(hashOf(['connections'])))}
            >
              Close
            </button>
          )
        }
        tags={connection === undefined ? null : <ConnectionState connection={connection} />}
      />
      <LoadState value={connection} error={error} what={`connection ${name}`} />
      {connection === undefined ? null : (
        <>
          <div class="charts">
            <RangeChoice />
            <Chart title="Bytes per second" series={trafficOf(connection)} text={trafficText} />
          </div>
          <div class="columns">
            <Section title="Connection">
              <ConnectionFacts connection={connection} />
            </Section>
            <Section title="Client properties">
              <Arguments table={connection.client_properties} />
            </Section>
          </div>
          <Section title="Channels">
            <Table label="Channels" columns={columns} rows={channels ?? []} keyOf={channelKey} empty="None." />
          </Section>
        </>
      )}
    </>
  )
}

function trafficOf(connection: Connection) {
  return rateSeries(connection as unknown as Counted, [
    ['recv_oct', 'from client', 1],
    ['send_oct', 'to client', 2],
  ])
}

function ConnectionFacts({ connection }: { readonly connection: Connection }): JSX.Element {
  const { ssl, ssl_protocol: protocol, ssl_cipher: cipher, timeout, channels, channel_max: most } = connection
  return (
    <Facts
      facts={[
        ['Address', <Name key="a" text={connection.name} />],
        ['User', connection.user],
        ['Virtual host', connection.vhost],
        ['Node', connection.node],
        ['Connected', <At key="c" ms={connection.connected_at} />],
        ['Client', libraryOf(connection)],
        ['TLS', ssl === true ? `${protocol ?? ''} ${cipher ?? ''}` : 'none'],
        ['Authentication', connection.auth_mechanism],
        ['Heartbeat', timeout === 0 ? 'none' : `every ${timeout} s`],
        ['Channels', `${countText(channels)} of ${most === 0 ? '65,535' : countText(most)}`],
        ['Frame max', bytesText(connection.frame_max)],
        ['Received', bytesText(connection.recv_oct)],
        ['Sent', bytesText(connection.send_oct)],
      ]}
    />
  )
}
