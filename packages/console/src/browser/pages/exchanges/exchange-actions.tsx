import type { JSX } from 'preact'
import { confirmAction } from '../../parts/confirmation.tsx'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath, callApi, withQuery } from '../../state/api.ts'
import type { Exchange } from '../../state/api-types.ts'
import type { Permissions } from '../../state/permissions.ts'
import { hashOf } from '../../text/address.ts'
import { counted } from '../../text/amounts.ts'
import { BindForm } from './bind-form.tsx'
import { PublishForm } from './publish-form.tsx'

interface ActionsProps {
  readonly exchange: Exchange
  readonly permissions: Permissions
  /** The number of messages that the exchange stores. */
  readonly waiting: number
}

export function ExchangeActions({ exchange, permissions, waiting }: ActionsProps): JSX.Element {
  const { vhost, name, internal } = exchange
  const isOwn = name !== '' && !name.startsWith('amq.')
  const mayPublish = permissions.publish && internal !== true
  const mayBind = permissions.read && name !== ''
  return (
    <>
      {mayPublish ? <FormLink form="publish">Publish</FormLink> : null}
      {mayBind ? <FormLink form="bind">Bind</FormLink> : null}
      {isOwn && permissions.configure ? (
        <button type="button" class="danger" onClick={() => void confirmDelete(exchange, waiting)}>
          Delete
        </button>
      ) : null}
      {openForm() === 'publish' && mayPublish ? (
        <PublishForm vhost={vhost} exchange={name} type={exchange.type} routingKey="" />
      ) : null}
      {openForm() === 'bind' && mayBind ? <BindForm vhost={vhost} from={name} /> : null}
    </>
  )
}

/** Fetches the bindings first, so that the confirmation shows current counts. */
async function confirmDelete(exchange: Exchange, waiting: number): Promise<void> {
  const { vhost, name } = exchange
  const [outgoing, incoming] = await Promise.all(
    ['source', 'destination'].map((end) =>
      callApi<readonly unknown[]>(apiPath('exchanges', vhost, name, 'bindings', end), { query: { columns: 'source' } }),
    ),
  )
  const count = (outgoing?.length ?? 0) + (incoming?.length ?? 0)
  confirmAction({
    title: `Delete exchange ${name}?`,
    vhost,
    lines: [
      ...(count === 0 ? ['The exchange has no bindings'] : [`${counted(count, 'binding')} will be deleted`]),
      ...(waiting === 0 ? [] : [`${counted(waiting, 'message')} stored by the exchange will be lost`]),
      'Publishing to the exchange will fail',
    ],
    typed: count + waiting > 0 ? name : undefined,
    button: 'Delete exchange',
    steps: [
      {
        name,
        run: () =>
          callApi(withQuery(apiPath('exchanges', vhost, name), { 'if-unused': count === 0 ? true : undefined }), {
            method: 'DELETE',
          }),
      },
    ],
    onDone: (failed) => {
      if (failed.length === 0) go(hashOf(['exchanges']))
      // The exchange may have gained a binding. Ask again with new counts, or keep the dialog if that fails.
      else confirmDelete(exchange, waiting).catch(() => undefined)
    },
  })
}
