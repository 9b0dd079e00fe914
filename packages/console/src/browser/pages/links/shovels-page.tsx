import type { JSX } from 'preact'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import type { Column } from '../../parts/list/column.ts'
import { nameColumn, plainColumn, stateColumn, textColumn } from '../../parts/list/common-columns.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name, State } from '../../parts/name.tsx'
import { isPolicymaker } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { LinkTabs } from './link-tabs.tsx'
import { fromText, type Shovel, toText } from './shovel.ts'
import { ShovelForm } from './shovel-form.tsx'

const ALL: readonly Column<Shovel>[] = [
  nameColumn(({ vhost, name }) => hashOf(['shovels', vhost, name]), { fields: [] }),
  plainColumn('vhost', 'Vhost'),
  stateColumn({ fields: [], cell: (shovel) => <ShovelState shovel={shovel} /> }),
  { id: 'from', title: 'Source', cell: (shovel) => <Name text={fromText(shovel)} />, text: fromText },
  { id: 'to', title: 'Destination', cell: (shovel) => <Name text={toText(shovel)} />, text: toText },
  textColumn('reason', 'Error', { fields: [], isMain: true }),
  plainColumn('node', 'Node'),
]

export function ShovelState({ shovel: { state, blocked_status: blocked } }: { readonly shovel: Shovel }): JSX.Element {
  return <State state={state === 'terminated' ? 'failed' : blocked === 'blocked' ? 'blocked' : state} />
}

export function ShovelsPage(): JSX.Element {
  return (
    <>
      <LinkTabs />
      <ListPage<Shovel>
        noun="shovel"
        title="Shovels"
        path={vhostPath('shovels')}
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
