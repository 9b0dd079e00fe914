/** Shows the two sites, the lag of the standby site, and the messages that were kept after a promotion. */

import type { KeptEntry, SiteNode, StandbyFacts } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Count } from '../../parts/amount.tsx'
import { Facts, Section } from '../../parts/facts.tsx'
import { type Column, numberColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, QueueLink, Tag } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { useLive } from '../../state/live.ts'
import { isAdministrator } from '../../state/session.ts'
import { bytesText } from '../../text/amounts.ts'

const PHASES = {
  copying: 'The remaining messages are being copied to the standby site, and its copies verified.',
  paused: 'Clients are disconnected while the standby site receives the last changes.',
  moving_votes: 'The new primary site is taking over the metadata votes.',
} as const

const NODE_COLUMNS: readonly Column<SiteNode>[] = [
  { id: 'name', title: 'Node', isHead: true, cell: ({ name }) => <Name text={name} /> },
  { id: 'site', title: 'Site', cell: ({ site }) => <Name text={site} /> },
  { id: 'role', title: 'Role', cell: ({ role }) => <Tag text={role} tone="quiet" /> },
  {
    id: 'reachable',
    title: 'State',
    isMain: true,
    cell: ({ reachable }) =>
      reachable ? <Tag text="reachable" tone="good" /> : <Tag text="unreachable" tone="fair" />,
  },
]

const KEPT_COLUMNS: readonly Column<KeptEntry>[] = [
  { id: 'queue', title: 'Queue', isHead: true, cell: ({ vhost, queue }) => <QueueLink vhost={vhost} name={queue} /> },
  { id: 'node', title: 'Node', cell: ({ node }) => <Name text={node} /> },
  numberColumn('messages', 'Messages', ({ messages }) => <Count of={messages} />),
  numberColumn('bytes', 'Size', ({ bytes }) => bytesText(bytes)),
  {
    id: 'state',
    title: 'State',
    isMain: true,
    cell: ({ state, reason }) => <Name text={reason === '' ? state : `${state}: ${reason}`} />,
  },
]

export function StandbySite({ facts }: { readonly facts: StandbyFacts }): JSX.Element {
  const {
    lag_seconds: seconds,
    confirmed_before: confirmedBefore,
    covered_vhosts: vhosts,
    obstacle,
    switchover,
  } = facts
  const reachesPrimarySite = facts.nodes.some(({ role, reachable }) => role === 'primary' && reachable)
  return (
    <>
      <Section title="Standby site">
        {switchover === null ? null : (
          <Notice tone="fair" title="A switchover is in progress.">
            {PHASES[switchover]}
          </Notice>
        )}
        {obstacle === null ? null : (
          <Notice tone="fair" title={`Cause of the ${switchover === null ? 'lag' : 'delay'}: ${obstacle}.`} />
        )}
        <Facts
          facts={[
            ['Primary site', facts.primary_site],
            ['Standby site', facts.standby_site],
            ['Lag', seconds === null ? 'unknown until the first copy is complete' : `${seconds} s`],
            ['Missing data', reachesPrimarySite ? bytesText(facts.lag_bytes) : 'unknown'],
            ['Complete up to', confirmedBefore === null ? null : <At key="time" ms={confirmedBefore} />],
            ['Covered virtual hosts', vhosts === null ? 'all' : vhosts.join(', ')],
            ['Last switchover cancelled', facts.switchover_cancelled],
          ]}
        />
        <Table label="Nodes of both sites" columns={NODE_COLUMNS} rows={facts.nodes} keyOf={({ name }) => name} />
      </Section>
      {facts.promotions > 0 && isAdministrator.value ? <KeptMessages /> : null}
    </>
  )
}

function KeptMessages(): JSX.Element | null {
  const entries = useLive<readonly KeptEntry[]>('api/kept-messages').value ?? []
  if (entries.length === 0) return null

  const keyOf = ({ vhost, queue, node, kind, state }: KeptEntry) => JSON.stringify([vhost, queue, node, kind, state])
  return (
    <Section title="Kept messages">
      <p class="lead quiet">
        Only the old primary site had these confirmed messages at the promotion. Run “ctl republish_kept_messages” or
        “ctl discard_kept_messages”.
      </p>
      <Table label="Kept messages" columns={KEPT_COLUMNS} rows={entries} keyOf={keyOf} />
    </Section>
  )
}
