/** What the cluster can do since which version, and switching it on. */
import type { JSX } from 'preact'
import type { Column } from '../../parts/list/column.ts'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name, State } from '../../parts/name.tsx'
import { askFirst } from '../../parts/question.tsx'
import { apiPath, ask } from '../../state/api.ts'

interface Flag {
  readonly name: string
  readonly desc: string
  readonly state: string
}

function askToEnable(name: string): void {
  askFirst({
    title: name === 'all' ? 'Enable all feature flags?' : `Enable ${name}?`,
    lines: ['It cannot be taken back', 'Nodes of older versions that do not know it can no longer join'],
    button: 'Enable',
    steps: [{ name, run: () => ask(apiPath('feature-flags', name, 'enable'), { method: 'PUT', body: {} }) }],
    onDone: () => undefined,
  })
}

const COLUMNS: readonly Column<Flag>[] = [
  {
    id: 'name',
    title: 'Name',
    fields: ['name'],
    sort: 'name',
    isHead: true,
    cell: ({ name }) => <Name text={name} />,
    text: ({ name }) => name,
  },
  { id: 'desc', title: 'Brings', fields: ['desc'], cell: ({ desc }) => desc, text: ({ desc }) => desc },
  {
    id: 'state',
    title: 'State',
    fields: ['state'],
    sort: 'state',
    isMain: true,
    cell: ({ state }) => <State state={state} />,
    text: ({ state }) => state,
  },
  {
    id: 'enable',
    title: '',
    fields: [],
    isMain: true,
    cell: ({ name, state }) =>
      state === 'disabled' ? (
        <button type="button" class="small" onClick={() => askToEnable(name)}>
          Enable
        </button>
      ) : null,
  },
]

export function FeatureFlagsPage(): JSX.Element {
  return (
    <ListPage<Flag>
      noun="feature flag"
      title="Feature flags"
      path="api/feature-flags"
      isPaged={false}
      sort="name"
      columns={COLUMNS}
      keyOf={({ name }) => name}
      nameOf={({ name }) => name}
      actions={
        <button type="button" onClick={() => askToEnable('all')}>
          Enable all
        </button>
      }
      empty={<p>There are none.</p>}
    />
  )
}
