import { Count } from '../../parts/amount.tsx'
import type { Column } from '../../parts/list/column.ts'
import { ObjectLink, State, Tag } from '../../parts/name.tsx'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import { type ClusterFacts, type ClusterMember, unsafeToStopReason } from './cluster-text.ts'

function stateWord({ running, maintenance, view }: ClusterMember): string {
  if (!running) return 'down'
  if (view === null) return 'unreachable'
  if (view.partition === 'paused') return 'paused'
  if (view.partition === 'alone') return 'partitioned'
  return maintenance ? 'in maintenance' : 'running'
}

export function memberColumns({ metadata_leader: leader }: ClusterFacts): readonly Column<ClusterMember>[] {
  return [
    {
      id: 'name',
      title: 'Name',
      isHead: true,
      cell: ({ name, type }) => (
        <span class="tags">
          <ObjectLink to={hashOf(['nodes', name])} name={name} />
          {type === 'ram' ? <Tag text="ram" tone="quiet" /> : null}
          {name === leader ? <Tag text="metadata leader" /> : null}
        </span>
      ),
    },
    { id: 'state', title: 'State', isMain: true, cell: (member) => <State state={stateWord(member)} /> },
    {
      id: 'led',
      title: 'Leaders',
      isNumber: true,
      cell: ({ queues_led: count }) => <Count of={count} />,
    },
    {
      id: 'mirrors',
      title: 'Mirrors in sync',
      isNumber: true,
      cell: ({ mirrors, mirrors_in_step: inSync }) =>
        inSync === mirrors ? (
          <Count of={mirrors} />
        ) : (
          <Tag text={`${countText(inSync)} of ${countText(mirrors)}`} tone="fair" />
        ),
    },
    {
      id: 'connections',
      title: 'Connections',
      isNumber: true,
      cell: ({ state }) => <Count of={state?.connections} />,
    },
    {
      id: 'stop',
      title: 'Safe to stop',
      isMain: true,
      cell: (member) =>
        !member.running ? null : member.may_be_stopped ? (
          <Tag text="yes" tone="good" />
        ) : (
          <Tag text={`no: ${unsafeToStopReason(member)}`} tone="fair" />
        ),
    },
  ]
}
