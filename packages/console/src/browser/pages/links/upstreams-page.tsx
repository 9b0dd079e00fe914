import type { JSX } from 'preact'
import { confirmAction } from '../../parts/confirmation.tsx'
import { Arguments } from '../../parts/facts.tsx'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import type { Column } from '../../parts/list/column.ts'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name } from '../../parts/name.tsx'
import { address } from '../../state/address-bar.ts'
import { apiPath, callApi } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { shownJson } from '../../text/shell.ts'
import { LinkTabs } from './link-tabs.tsx'
import type { Parameter } from './shovel.ts'
import { UpstreamForm } from './upstream-form.tsx'

const UPSTREAM = 'federation-upstream'

const ALL: readonly Column<Parameter>[] = [
  {
    id: 'name',
    title: 'Name',
    sort: 'name',
    isHead: true,
    cell: ({ vhost, name }) => (
      <a href={hashOf(['federation-upstreams', vhost, name])}>
        <Name text={name} />
      </a>
    ),
    text: ({ name }) => name,
  },
  {
    id: 'vhost',
    title: 'Virtual host',
    sort: 'vhost',
    cell: ({ vhost }) => vhost,
    text: ({ vhost }) => vhost,
  },
  {
    id: 'value',
    title: 'Definition',
    isMain: true,
    cell: ({ value }) => <Arguments table={JSON.parse(shownJson(value)) as Parameter['value']} />,
    text: ({ value }) => shownJson(value),
  },
  {
    id: 'delete',
    title: '',
    isMain: true,
    cell: (upstream) => (
      <button type="button" class="plain small" onClick={() => confirmDelete(upstream)}>
        Delete
      </button>
    ),
  },
]

/** A URL such as `#/federation-upstreams/%2F/main` opens that upstream's form. */
export function UpstreamsPage(): JSX.Element {
  const [, vhost, name] = address.value.path
  const path = vhost === undefined || name === undefined ? undefined : apiPath('parameters', UPSTREAM, vhost, name)
  const open = useLive<Parameter>(path, false).value
  return (
    <>
      <LinkTabs />
      <ListPage<Parameter>
        noun="upstream"
        title="Upstreams"
        path={apiPath('parameters', UPSTREAM)}
        isPaged={false}
        sort="name"
        columns={ALL}
        keyOf={(upstream) => JSON.stringify([upstream.vhost, upstream.name])}
        nameOf={(upstream) => upstream.name}
        actions={<FormLink form="add">Add an upstream</FormLink>}
        empty={
          <p>
            No upstreams. An upstream is another cluster from which federated queues and exchanges receive messages.
          </p>
        }
      />
      {openForm() === 'add' ? <UpstreamForm upstream={undefined} /> : null}
      {path !== undefined && open !== undefined && openForm() !== 'add' ? (
        <UpstreamForm key={path} upstream={open} />
      ) : null}
    </>
  )
}

function confirmDelete({ vhost, name }: Parameter): void {
  confirmAction({
    title: `Delete upstream ${name}?`,
    lines: [`The upstream’s links will stop; messages already in vhost ${vhost} will be kept`],
    button: 'Delete upstream',
    steps: [{ name, run: () => callApi(apiPath('parameters', UPSTREAM, vhost, name), { method: 'DELETE' }) }],
  })
}
