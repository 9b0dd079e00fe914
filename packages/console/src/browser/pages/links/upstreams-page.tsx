import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { Arguments } from '../../parts/facts.tsx'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { argumentTable, type KnownArgument, rowsOf } from '../../parts/form/argument-values.ts'
import { TextField } from '../../parts/form/fields.tsx'
import { Form, FormLink, FormSlot, openForm, Panel, replaceWarning } from '../../parts/form/form.tsx'
import { useVhost, VhostField } from '../../parts/form/vhost-choice.tsx'
import { type Column, nameColumn, plainColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { address, go } from '../../state/address-bar.ts'
import { apiPath } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { isPolicymaker } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { exactText } from '../../text/exact-json.ts'
import { ctlWords } from '../../text/shell.ts'
import { LinkTabs } from './link-tabs.tsx'
import { ACK_MODE, type Parameter } from './shovel.ts'
import { uriHelp, urisOf, urisText } from './shovel-ends.ts'

const UPSTREAM = 'federation-upstream'

const ALL: readonly Column<Parameter>[] = [
  nameColumn(({ vhost, name }) => hashOf(['federation-upstreams', vhost, name]), { fields: [] }),
  plainColumn('vhost', 'Vhost'),
  {
    id: 'value',
    title: 'Definition',
    isMain: true,
    cell: ({ value }) => <Arguments table={value} />,
    text: ({ value }) => exactText(value),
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
        dependsOn={['vhosts']}
        noun="upstream"
        title="Upstreams"
        path={apiPath('parameters', UPSTREAM)}
        sort="name"
        columns={ALL}
        keyOf={(upstream) => JSON.stringify([upstream.vhost, upstream.name])}
        nameOf={(upstream) => upstream.name}
        actions={isPolicymaker.value ? <FormLink form="add">Add an upstream</FormLink> : null}
        empty={
          <p>
            No upstreams. An upstream is another cluster from which federated queues and exchanges receive messages.
          </p>
        }
      />
      <FormSlot form="add" isAllowed={isPolicymaker.value}>
        <UpstreamForm upstream={undefined} />
      </FormSlot>
      {path !== undefined && open !== undefined && openForm() !== 'add' ? (
        <UpstreamForm key={path} upstream={open} />
      ) : null}
    </>
  )
}

function confirmDelete({ vhost, name }: Parameter): void {
  confirmAction({
    title: `Delete upstream ${name}?`,
    vhost,
    button: 'Delete upstream',
    steps: [checkedDeleteStep(name, apiPath('parameters', UPSTREAM, vhost, name))],
  })
}

const KNOWN: readonly KnownArgument[] = [
  { name: 'exchange', title: 'Upstream exchange', kind: 'text', help: 'Default: the local name.' },
  { name: 'queue', title: 'Upstream queue', kind: 'text', help: 'Default: the local name.' },
  { name: 'max-hops', title: 'Max hops', kind: 'count', help: 'Default: 1.' },
  {
    name: 'expires',
    title: 'Expires',
    kind: 'duration',
    help: 'How long the upstream keeps its buffer queue after the link disconnects.',
  },
  {
    name: 'message-ttl',
    title: 'Message TTL',
    kind: 'duration',
    help: 'How long messages can wait in the upstream’s buffer queue.',
  },
  { name: 'prefetch-count', title: 'Prefetch count', kind: 'count', help: 'Default: 1000.' },
  { name: 'reconnect-delay', title: 'Reconnect delay', kind: 'number', help: 'In seconds. Default: 5.' },
  ACK_MODE,
  {
    name: 'trust-user-id',
    title: 'Trust user ID',
    kind: 'yes',
    help: 'Preserves the user_id property of upstream messages.',
  },
]

function UpstreamForm({ upstream }: { readonly upstream: Parameter | undefined }): JSX.Element {
  const [vhost, setVhost] = useVhost()
  const [name, setName] = useState(upstream?.name ?? '')
  const [uri, setUri] = useState(() => urisText(upstream?.value['uri']))
  const [rows, setRows] = useState(() => rowsOf(upstream?.value, KNOWN, /^uri$/))
  const where = upstream?.vhost ?? vhost
  const table = argumentTable(rows)
  const close = (): void => go(hashOf(['federation-upstreams']))
  const value = { uri: urisOf(uri), ...(table.ok ? table.table : {}) }
  return (
    <Panel title={upstream === undefined ? 'Add an upstream' : `Edit ${upstream.name}`} onClose={upstream && close}>
      <Form
        action={upstream === undefined ? 'Add upstream' : 'Save upstream'}
        request={{ method: 'PUT', path: apiPath('parameters', UPSTREAM, where, name), body: { value } }}
        effectsDialog={{ title: `Change upstream ${name}?`, vhost: where, button: 'Save upstream' }}
        ctl={ctlWords('set_parameter', [UPSTREAM, name, exactText(value)], { vhost: where })}
        confirmation={() =>
          upstream === undefined ? replaceWarning('upstream', name, apiPath('parameters', UPSTREAM, where)) : undefined
        }
        problem={table.ok ? undefined : table.problem}
        onDone={close}
      >
        {upstream === undefined ? (
          <>
            <VhostField vhost={vhost} onChange={setVhost} />
            <TextField label="Name" field="name" value={name} onChange={setName} isRequired isTrimmed />
          </>
        ) : null}
        <TextField
          label="URI"
          apiKey="uri"
          help={uriHelp(uri, 'amqp://USER:PASSWORD@HOST/VHOST. Separate alternative URIs with spaces.')}
          value={uri}
          onChange={setUri}
          isCode
          isRequired
        />
        <ArgumentEditor legend="Options" known={KNOWN} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}
