/**
 * Lists a queue's messages that were damaged on disk. Render it only for a queue with a `damaged` finding, because the
 * request makes every node scan all of its queues.
 */
import type { DamagedRow } from '@warren/operations/types'
import type { JSX } from 'preact'
import { confirmAction } from '../../parts/confirmation.tsx'
import { Section } from '../../parts/facts.tsx'
import type { Column } from '../../parts/list/column.ts'
import { Table } from '../../parts/list/table.tsx'
import { At } from '../../parts/time.tsx'
import { apiPath, callApi } from '../../state/api.ts'
import type { ObjectName } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { counted, countText } from '../../text/amounts.ts'

/** Keeps the table quick to render. */
const SHOWN_MAX = 100

const COLUMNS: readonly Column<DamagedRow>[] = [
  { id: 'index', title: 'First index', isHead: true, isNumber: true, cell: ({ index }) => index },
  {
    id: 'messages',
    title: 'Messages',
    isNumber: true,
    isMain: true,
    cell: ({ messages }) => countText(messages),
  },
  { id: 'node', title: 'Node', isMain: true, cell: ({ node }) => node },
  { id: 'file', title: 'File', cell: ({ file }) => <code>{file}</code> },
  { id: 'found', title: 'Detected', cell: ({ found }) => <At ms={found} /> },
]

export function DamagedMessages({ vhost, name }: ObjectName): JSX.Element | null {
  const path = apiPath('damaged-messages', vhost, name)
  const damaged = useLive<readonly DamagedRow[]>(path).value ?? []
  if (damaged.length === 0) return null
  const count = counted(
    damaged.reduce((sum, { messages }) => sum + messages, 0),
    'message',
  )
  const forget = (): void =>
    confirmAction({
      title: `Clear the damage records of queue ${name}?`,
      lines: [`${count} could not be read from disk. Only the records of the loss will be deleted`],
      button: 'Clear records',
      steps: [{ name, run: () => callApi(path, { method: 'DELETE' }) }],
    })
  return (
    <Section
      title={`Damaged on disk: ${count}`}
      actions={
        <button type="button" onClick={forget}>
          Clear records
        </button>
      }
    >
      <Table
        label="Damaged messages"
        columns={COLUMNS}
        rows={damaged.slice(0, SHOWN_MAX)}
        keyOf={({ index, node }) => `${index} ${node}`}
      />
    </Section>
  )
}
