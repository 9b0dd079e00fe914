import type { FeatureFlagFacts } from '@warren/operations/types'
import type { JSX } from 'preact'
import { confirmAction } from '../../parts/confirmation.tsx'
import { type Column, stateColumn, textColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { apiPath, callApi } from '../../state/api.ts'

type Flag = Pick<FeatureFlagFacts, 'name' | 'state'> & { readonly desc: string }

function confirmEnable(name: string): void {
  confirmAction({
    title: name === 'all' ? 'Enable all feature flags?' : `Enable ${name}?`,
    lines: [
      'A feature flag cannot be disabled again',
      'Nodes running versions without the flag will be unable to join the cluster',
    ],
    button: 'Enable',
    steps: [{ name, run: () => callApi(apiPath('feature-flags', name, 'enable'), { method: 'PUT', body: {} }) }],
  })
}

const COLUMNS: readonly Column<Flag>[] = [
  textColumn('name', 'Name', { isHead: true }),
  textColumn('desc', 'Description'),
  stateColumn(),
  {
    id: 'enable',
    title: '',
    isMain: true,
    cell: ({ name, state }) =>
      state === 'disabled' ? (
        <button type="button" class="small" onClick={() => confirmEnable(name)}>
          Enable
        </button>
      ) : null,
  },
]

export function FeatureFlagsPage(): JSX.Element {
  return (
    <ListPage<Flag>
      dependsOn={[]}
      noun="feature flag"
      title="Feature flags"
      path="api/feature-flags"
      sort="name"
      columns={COLUMNS}
      keyOf={({ name }) => name}
      nameOf={({ name }) => name}
      actions={
        <button type="button" onClick={() => confirmEnable('all')}>
          Enable all
        </button>
      }
      empty={<p>None.</p>}
    />
  )
}
