/** The shovel list, a shovel’s page, and the form that adds or edits a shovel. */

import type { ObjectName } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionButton } from '../../parts/action-button.tsx'
import { PerSecond } from '../../parts/amount.tsx'
import { confirmAction, deleteStep } from '../../parts/confirmation.tsx'
import { Arguments, Facts, Section, Stats } from '../../parts/facts.tsx'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { argumentTable, type KnownArgument, rowsOf } from '../../parts/form/argument-values.ts'
import { ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, FormLink, openForm, Panel, replaceWarning } from '../../parts/form/form.tsx'
import { useVhost, VhostChoice, VhostField, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { type Column, nameColumn, plainColumn, rateColumn, stateColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name, State } from '../../parts/name.tsx'
import { LoadState, Notice } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { At } from '../../parts/time.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import { rateOrZero, type Table, UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { isPolicymaker } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import { exactText } from '../../text/exact-json.ts'
import { ctlWords } from '../../text/shell.ts'
import { LinkTabs } from './link-tabs.tsx'
import { ACK_MODE, fromText, linkTimeMs, type Parameter, type Shovel, toText, withNumericCount } from './shovel.ts'

const ALL: readonly Column<Shovel>[] = [
  nameColumn(({ vhost, name }) => (vhost === undefined ? undefined : hashOf(['shovels', vhost, name])), { fields: [] }),
  plainColumn('vhost', 'Vhost'),
  stateColumn({ fields: [], cell: (shovel) => <ShovelState shovel={shovel} /> }),
  { id: 'from', title: 'Source', cell: (shovel) => <Name text={fromText(shovel)} />, text: fromText },
  { id: 'to', title: 'Destination', cell: (shovel) => <Name text={toText(shovel)} />, text: toText },
  rateColumn('confirm', 'Rate', { fields: [] }),
  { id: 'reason', title: 'Error', isMain: true, cell: (shovel) => <Name text={problemOf(shovel)} />, text: problemOf },
  plainColumn('node', 'Node'),
]

function problemOf({ reason, blocked_reason: blockage }: Shovel): string {
  return reason ?? blockage ?? ''
}

function ShovelState({ shovel: { state, blocked_status: blocked } }: { readonly shovel: Shovel }): JSX.Element {
  return <State state={state === 'terminated' ? 'failed' : blocked === 'blocked' ? 'blocked' : state} />
}

export function ShovelsPage(): JSX.Element {
  return (
    <>
      <LinkTabs />
      <ListPage<Shovel>
        noun="shovel"
        title="Shovels"
        path={withQuery(vhostPath('shovels'), UNKNOWN_RATES)}
        sort="name"
        columns={ALL}
        keyOf={({ vhost, name }) => JSON.stringify([vhost, name])}
        nameOf={({ name }) => name}
        filters={<VhostChoice />}
        actions={isPolicymaker.value ? <FormLink form="add">Add a shovel</FormLink> : null}
        empty={
          <p>
            No shovels. A shovel continuously moves messages from a queue or exchange to another, on this or another
            broker.
          </p>
        }
      />
      {openForm() === 'add' && isPolicymaker.value ? <ShovelForm shovel={undefined} /> : null}
    </>
  )
}

export function ShovelPage({ vhost, name }: ObjectName): JSX.Element {
  const { value: shovel, error } = useLive<Shovel>(withQuery(apiPath('shovels', 'vhost', vhost, name), UNKNOWN_RATES))
  const path = isPolicymaker.value ? apiPath('parameters', 'shovel', vhost, name) : undefined
  const parameter = useLive<Parameter>(path).value
  return (
    <>
      <PageHead
        above={['Shovels', hashOf(['shovels'])]}
        name={name}
        tags={shovel === undefined ? null : <ShovelState shovel={shovel} />}
        actions={parameter === undefined ? null : <Actions vhost={vhost} name={name} />}
      />
      <LoadState value={shovel} error={error} what={`shovel ${name}`} name={name} />
      {shovel === undefined ? null : (
        <>
          <ShovelProblem shovel={shovel} />
          <ShovelTraffic shovel={shovel} />
          <div class="columns">
            <Section title="Status">
              <Facts
                facts={[
                  ['Source', fromText(shovel) === '' ? undefined : <Name key="f" text={fromText(shovel)} />],
                  ['Destination', toText(shovel) === '' ? undefined : <Name key="t" text={toText(shovel)} />],
                  ['Virtual host', vhost],
                  ['Node', shovel.node],
                  [
                    shovel.state === 'terminated' ? 'Failing since' : 'Last changed',
                    <At key="s" ms={linkTimeMs(shovel.timestamp)} />,
                  ],
                ]}
              />
            </Section>
            {parameter === undefined ? null : (
              <Section title="Parameters">
                <Arguments table={parameter.value} />
              </Section>
            )}
          </div>
        </>
      )}
      {openForm() === 'change' && parameter !== undefined ? <ShovelForm shovel={parameter} /> : null}
    </>
  )
}

function ShovelProblem({ shovel }: { readonly shovel: Shovel }): JSX.Element | null {
  if (problemOf(shovel) === '') return null
  const next =
    shovel.will_retry === false
      ? 'Its reconnect-delay is 0, so it stays stopped until it is restarted.'
      : 'It will retry automatically.'
  return (
    <Notice
      tone="bad"
      title={
        shovel.state === 'running'
          ? 'The shovel cannot deliver. Messages wait at the source.'
          : `The shovel is not running. ${next}`
      }
    >
      <Name text={problemOf(shovel)} />
    </Notice>
  )
}

function ShovelTraffic({ shovel }: { readonly shovel: Shovel }): JSX.Element | null {
  const { message_stats: stats } = shovel
  if (stats === undefined) return null
  return (
    <Stats
      stats={[
        { name: 'Moved', value: countText(stats['confirm']), note: 'since it started on its node' },
        { name: 'Rate', value: <PerSecond of={rateOrZero(stats, 'confirm')} /> },
        { name: 'Unconfirmed', value: countText(shovel.messages_unconfirmed) },
        { name: 'Nacked', value: countText(stats['nack']), note: 'each retry counts' },
      ]}
    />
  )
}

function Actions({ vhost, name }: ObjectName): JSX.Element {
  return (
    <>
      <FormLink form="change">Edit</FormLink>
      <ActionButton label="Restart" method="DELETE" path={apiPath('shovels', 'vhost', vhost, name, 'restart')} />
      <button type="button" class="danger" onClick={() => confirmDelete({ vhost, name })}>
        Delete
      </button>
    </>
  )
}

function confirmDelete({ vhost, name }: ObjectName): void {
  confirmAction({
    title: `Delete shovel ${name}?`,
    vhost,
    lines: ['Messages that have not been moved will stay at the source'],
    button: 'Delete shovel',
    steps: [deleteStep(name, apiPath('shovels', 'vhost', vhost, name))],
    onSuccess: () => go(hashOf(['shovels'])),
  })
}

type End = 'src' | 'dest'
type Kind = 'queue' | 'exchange'

interface EndDraft {
  readonly kind: Kind
  readonly name: string
  /** Space-separated alternative URIs. */
  readonly uri: string
}

const KINDS = [
  ['queue', 'Queue'],
  ['exchange', 'Exchange'],
] as const
const KNOWN: readonly KnownArgument[] = [
  ACK_MODE,
  {
    name: 'src-delete-after',
    title: 'Auto-delete',
    kind: 'text',
    help: 'never, queue-length (after moving the initial backlog), or a number of messages.',
  },
  { name: 'src-prefetch-count', title: 'Prefetch count', kind: 'count', help: 'Default: 1000.' },
  {
    name: 'src-exchange-key',
    title: 'Source routing key',
    kind: 'text',
    help: 'The binding key, if the source is an exchange.',
  },
  {
    name: 'dest-exchange-key',
    title: 'Destination routing key',
    kind: 'text',
    help: 'Default: the original routing key.',
  },
  {
    name: 'reconnect-delay',
    title: 'Reconnect delay',
    kind: 'number',
    help: 'In seconds. Default: 5. 0 disables reconnecting.',
  },
  { name: 'dest-add-forward-headers', title: 'Add forwarding headers', kind: 'yes', help: 'x-shovelled' },
  { name: 'dest-add-timestamp-header', title: 'Add timestamp header', kind: 'yes', help: 'x-shovelled-timestamp' },
]
/** Keys that have dedicated form fields. */
const OWN = /^(?:src|dest)-(?:uri|queue|exchange)$/

function ShovelForm({ shovel }: { readonly shovel: Parameter | undefined }): JSX.Element {
  const [vhost, setVhost] = useVhost()
  const [name, setName] = useState(shovel?.name ?? '')
  const [from, setFrom] = useState(() => endOf(shovel?.value, 'src'))
  const [to, setTo] = useState(() => endOf(shovel?.value, 'dest'))
  const [rows, setRows] = useState(() => rowsOf(shovel?.value, KNOWN, OWN))
  const where = shovel?.vhost ?? vhost
  const table = argumentTable(rows)
  const value = { ...endTable('src', from), ...endTable('dest', to), ...withNumericCount(table.ok ? table.table : {}) }
  return (
    <Panel title={shovel === undefined ? 'Add a shovel' : `Edit ${shovel.name}`}>
      <Form
        action={shovel === undefined ? 'Add shovel' : 'Save shovel'}
        request={{ method: 'PUT', path: apiPath('parameters', 'shovel', where, name), body: { value } }}
        ctl={ctlWords('set_parameter', ['shovel', name, exactText(value)], { vhost: where })}
        confirmation={() =>
          shovel === undefined ? replaceWarning('shovel', name, apiPath('parameters', 'shovel', where)) : undefined
        }
        problem={table.ok ? undefined : table.problem}
      >
        {shovel === undefined ? (
          <>
            <VhostField vhost={vhost} onChange={setVhost} />
            <TextField label="Name" field="name" value={name} onChange={setName} isRequired isTrimmed />
          </>
        ) : null}
        <EndFields end="src" draft={from} onChange={setFrom} />
        <EndFields end="dest" draft={to} onChange={setTo} />
        <ArgumentEditor legend="Options" known={KNOWN} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}

interface EndProps {
  readonly end: End
  readonly draft: EndDraft
  readonly onChange: (draft: EndDraft) => void
}

function EndFields({ end, draft, onChange }: EndProps): JSX.Element {
  const isSource = end === 'src'
  return (
    <fieldset class="form">
      <legend>{isSource ? 'Source' : 'Destination'}</legend>
      <ChoiceField
        label={isSource ? 'Source type' : 'Destination type'}
        value={draft.kind}
        values={KINDS}
        onChange={(kind) => onChange({ ...draft, kind })}
      />
      <TextField
        label={draft.kind === 'queue' ? 'Queue' : 'Exchange'}
        apiKey={`${end}-${draft.kind}`}
        help={isSource || draft.kind === 'exchange' ? undefined : 'Declared if it does not exist.'}
        value={draft.name}
        onChange={(name) => onChange({ ...draft, name })}
        isRequired
      />
      <TextField
        label="URI"
        apiKey={`${end}-uri`}
        help="amqp:// for this cluster, amqp:///shop for its vhost shop, or amqp://USER:PASSWORD@HOST/VHOST."
        value={draft.uri}
        onChange={(uri) => onChange({ ...draft, uri })}
        isCode
        isRequired
      />
    </fieldset>
  )
}

function endOf(value: Table | undefined, end: End): EndDraft {
  const exchange = value?.[`${end}-exchange`]
  const uri = value?.[`${end}-uri`] ?? 'amqp://'
  return {
    kind: exchange === undefined ? 'queue' : 'exchange',
    name: String(exchange ?? value?.[`${end}-queue`] ?? ''),
    uri: Array.isArray(uri) ? uri.join(' ') : String(uri),
  }
}

function endTable(end: End, { kind, name, uri }: EndDraft): Table {
  const uris = uri.trim().split(/\s+/)
  return { [`${end}-uri`]: uris.length === 1 ? uris[0] : uris, [`${end}-${kind}`]: name }
}
