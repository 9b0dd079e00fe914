/** The consumer groups of a stream, a super stream or all streams: their lag, and rewinding or deleting them. */
import type { GroupLag, ObjectName } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { Section } from '../../parts/facts.tsx'
import { ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, FormLink, openForm, Panel } from '../../parts/form/form.tsx'
import { type Column, countColumn, numberColumn, relevantColumns, textColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, ObjectLink, Tag } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { apiPath } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import { ctlWords } from '../../text/shell.ts'
import { durationText } from '../../text/times.ts'

const COLUMNS: readonly Column<GroupLag>[] = [
  textColumn('group', 'Group', { isHead: true }),
  textColumn('vhost', 'Virtual host'),
  textColumn('stream', 'Stream', {
    isMain: true,
    cell: ({ vhost, stream }) => <ObjectLink to={hashOf(['queues', vhost, stream])} name={stream} />,
  }),
  numberColumn('offset', 'Stored offset', ({ offset }) => (offset === null || offset < 0 ? '–' : countText(offset))),
  countColumn('lag', 'Lag', { isMain: true }),
  numberColumn('age', 'Lag time', ({ lag, lag_seconds: seconds }) => (lag === 0 ? '–' : durationText(seconds * 1000))),
  countColumn('missed', 'Missed'),
  {
    id: 'member',
    title: 'Active consumer',
    cell: ({ active_member: active, members }) =>
      active === null ? (
        <Tag text="none" tone="quiet" />
      ) : (
        <Name text={`${active}${waitingText(members.length - 1)}`} />
      ),
  },
]

function waitingText(count: number): string {
  return count > 0 ? `, ${count} waiting` : ''
}

interface GroupsProps {
  /** A stream or a super stream. Without one, all groups are listed. */
  readonly of?: ObjectName
  readonly mayChange?: boolean
}

export function StreamGroups({ of, mayChange = false }: GroupsProps): JSX.Element {
  const { value, error } = useLive<readonly GroupLag[]>(
    of === undefined ? apiPath('stream-groups') : apiPath('stream-groups', of.vhost, of.name),
  )
  const groups = value?.toSorted((one, other) => one.group.localeCompare(other.group))
  const names = [...new Set(groups?.map(({ group }) => group))]
  const isChangeable = mayChange && of !== undefined && names.length > 0
  const columns = relevantColumns(COLUMNS).filter(({ id }) => id !== 'vhost' || of === undefined)
  return (
    <Section title="Consumer groups" actions={isChangeable ? <FormLink form="rewind">Rewind</FormLink> : undefined}>
      <LoadState value={groups} error={error} what="consumer groups" />
      {groups === undefined ? null : (
        <Table
          label="Consumer groups"
          columns={isChangeable ? [...columns, deleteColumn(of, groups)] : columns}
          rows={groups}
          keyOf={({ vhost, stream, group }) => JSON.stringify([vhost, stream, group])}
          empty="No consumer has joined a group or stored an offset."
        />
      )}
      {isChangeable && openForm() === 'rewind' ? <RewindForm of={of} groups={names} /> : null}
    </Section>
  )
}

/** A group without members gets one button, in its first row. */
function deleteColumn({ vhost, name }: ObjectName, all: readonly GroupLag[]): Column<GroupLag> {
  const cell = (row: GroupLag): JSX.Element | null => {
    const { group } = row
    const rows = all.filter((one) => one.group === group)
    if (rows[0] !== row || rows.some(({ members }) => members.length > 0)) return null
    const confirm = (): void =>
      confirmAction({
        title: `Delete group ${group}?`,
        vhost,
        lines: ['Its stored offsets will be lost, and its consumers will start like new ones.'],
        button: `Delete group ${group}`,
        steps: [checkedDeleteStep(group, apiPath('stream-groups', vhost, name, group))],
      })
    return (
      <button type="button" class="small" onClick={confirm}>
        Delete
      </button>
    )
  }
  return { id: 'delete', title: '', cell }
}

function RewindForm({ of, groups }: { readonly of: ObjectName; readonly groups: readonly string[] }): JSX.Element {
  const [group, setGroup] = useState(groups[0] ?? '')
  const [position, setPosition] = useState('first')
  const path = apiPath('stream-groups', of.vhost, of.name, group, 'rewind')
  return (
    <Panel title="Rewind a consumer group">
      <Form
        action="Rewind"
        request={{ method: 'POST', path, body: { to: /^\d+$/.test(position) ? Number(position) : position } }}
        ctl={ctlWords('rewind_stream_group', [of.name, group, position], { vhost: of.vhost })}
        effectsDialog={{ title: `Rewind ${group} to ${position}?`, vhost: of.vhost, button: 'Rewind group' }}
      >
        <ChoiceField
          label="Group"
          value={group}
          values={groups.map((name) => [name, name] as const)}
          onChange={setGroup}
        />
        <TextField
          label="Position"
          apiKey="to"
          help="first, next, an offset, or a time such as 2026-01-31T12:00:00Z."
          value={position}
          onChange={setPosition}
          isTrimmed
          isRequired
        />
      </Form>
    </Panel>
  )
}
