/** The shovel list and a shovel’s page. */

import type { ObjectName } from '@warren/operations/types'
import type { JSX } from 'preact'
import { ActionButton } from '../../parts/action-button.tsx'
import { PerSecond } from '../../parts/amount.tsx'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { Arguments, Facts, Section, Stats } from '../../parts/facts.tsx'
import { FormLink, FormSlot, openForm } from '../../parts/form/form.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { type Column, nameColumn, plainColumn, rateColumn, stateColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name, State } from '../../parts/name.tsx'
import { LoadState, Notice } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { At } from '../../parts/time.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import { rateOrZero, UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { isPolicymaker } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import { LinkTabs } from './link-tabs.tsx'
import { fromText, linkTimeMs, type Parameter, type Shovel, toText } from './shovel.ts'
import { ShovelForm } from './shovel-form.tsx'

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
      <FormSlot form="add" isAllowed={isPolicymaker.value}>
        <ShovelForm shovel={undefined} />
      </FormSlot>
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
        actions={
          parameter === undefined ? null : (
            <Actions vhost={vhost} name={name} isSuspended={shovel?.state === 'suspended'} />
          )
        }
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
  if (shovel.state === 'suspended') {
    return (
      <Notice tone="fair" title="The shovel is suspended, because another cluster may run it.">
        Check its addresses, and resume it once it has stopped there. Resume a shovel from a local exchange before
        clients publish to that exchange.
      </Notice>
    )
  }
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

function Actions({ vhost, name, isSuspended }: ObjectName & { readonly isSuspended: boolean }): JSX.Element {
  return (
    <>
      <FormLink form="change">Edit</FormLink>
      {isSuspended ? (
        <ActionButton label="Resume" method="DELETE" path={apiPath('suspended-links', 'shovel', vhost, name)} />
      ) : (
        <ActionButton
          label="Restart"
          method="DELETE"
          path={apiPath('shovels', 'vhost', vhost, name, 'restart')}
          effectsDialog={{ title: `Restart shovel ${name}?`, vhost, button: 'Restart shovel' }}
        />
      )}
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
    button: 'Delete shovel',
    steps: [checkedDeleteStep(name, apiPath('shovels', 'vhost', vhost, name))],
    onSuccess: () => go(hashOf(['shovels'])),
  })
}
