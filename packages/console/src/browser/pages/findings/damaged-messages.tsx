/** Messages of a queue that a disk has lost. It is asked for only where there are some: each node looks at all of its queues for it. */
import type { JSX } from 'preact'
import { Section } from '../../parts/facts.tsx'
import type { Column } from '../../parts/list/column.ts'
import { Table } from '../../parts/list/table.tsx'
import { askFirst } from '../../parts/question.tsx'
import { At } from '../../parts/time.tsx'
import { apiPath, ask } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { counted, countText } from '../../text/amounts.ts'

/** Neighbours in their queue. */
interface Damaged {
  readonly index: number
  readonly messages: number
  readonly node: string
  readonly file: string
  readonly found: number
}

/** Rows in the document. */
const SHOWN_MAX = 100

const COLUMNS: readonly Column<Damaged>[] = [
  { id: 'index', title: 'From index', fields: [], isHead: true, isNumber: true, cell: ({ index }) => index },
  {
    id: 'messages',
    title: 'Messages',
    fields: [],
    isNumber: true,
    isMain: true,
    cell: ({ messages }) => countText(messages),
  },
  { id: 'node', title: 'On the disk of', fields: [], isMain: true, cell: ({ node }) => node },
  { id: 'file', title: 'File', fields: [], cell: ({ file }) => <code>{file}</code> },
  { id: 'found', title: 'Found', fields: [], cell: ({ found }) => <At ms={found} /> },
]

export function DamagedMessages({
  vhost,
  name,
}: {
  readonly vhost: string
  readonly name: string
}): JSX.Element | null {
  const path = apiPath('damaged-messages', vhost, name)
  const damaged = useLive<readonly Damaged[]>(path).value ?? []
  if (damaged.length === 0) return null
  const count = counted(
    damaged.reduce((sum, { messages }) => sum + messages, 0),
    'message',
  )
  const forget = (): void =>
    askFirst({
      title: `Forget what queue ${name} has lost?`,
      lines: [`${count} could not be read from a disk; only the note of that goes`],
      button: 'Forget them',
      steps: [{ name, run: () => ask(path, { method: 'DELETE' }) }],
      onDone: () => undefined,
    })
  return (
    <Section
      title={`Damaged on disk: ${count}`}
      actions={
        <button type="button" onClick={forget}>
          Forget them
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
