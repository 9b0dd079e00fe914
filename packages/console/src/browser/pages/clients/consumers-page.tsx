import type { JSX } from 'preact'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import type { Consumer } from '../../state/api-types.ts'
import { CONSUMER_COLUMNS, consumerKey } from './consumer-columns.tsx'

export function ConsumersPage(): JSX.Element {
  return (
    <ListPage<Consumer>
      noun="consumer"
      title="Consumers"
      path={vhostPath('consumers')}
      isPaged={false}
      columns={CONSUMER_COLUMNS}
      keyOf={consumerKey}
      nameOf={({ consumer_tag: tag, queue }) => `${queue?.name} ${tag}`}
      filters={<VhostChoice />}
      empty={<p>No consumers.</p>}
    />
  )
}
