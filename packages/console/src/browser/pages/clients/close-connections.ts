import { confirmAction, reason } from '../../parts/confirmation.tsx'
import { apiPath, callApi } from '../../state/api.ts'
import type { Connection } from '../../state/api-types.ts'
import { isAdministrator, user } from '../../state/session.ts'
import { counted } from '../../text/amounts.ts'

type Asked = Pick<Connection, 'name' | 'user_provided_name' | 'user'>

const closing = ({ name }: Asked): Promise<unknown> => {
  // A header value is one character per byte, without control characters.
  const why = String.fromCharCode(...new TextEncoder().encode(reason.value.replace(/\p{Cc}/gu, ' ').trim()))
  return callApi(apiPath('connections', name), { method: 'DELETE', headers: why === '' ? {} : { 'x-reason': why } })
}

/** Monitoring users see all connections but can only close their own. */
export function mayClose({ user: of }: Pick<Connection, 'user'>): boolean {
  return isAdministrator.value || of === user.value?.name
}

export function confirmClose(connections: readonly Asked[], done: () => void): void {
  const [first] = connections
  const isOne = connections.length === 1
  const what = isOne
    ? `connection ${first?.user_provided_name ?? first?.name}`
    : counted(connections.length, 'connection')
  confirmAction({
    title: `Close ${what}?`,
    lines: [
      'Unacknowledged messages will be requeued. Most clients reconnect automatically',
      ...(isOne
        ? []
        : connections.map(({ name, user_provided_name: own }) => (own === undefined ? name : `${own}, ${name}`))),
    ],
    typed: isOne ? undefined : String(connections.length),
    hasReason: true,
    button: `Close ${isOne ? 'connection' : what}`,
    steps: connections.map((connection) => ({ name: connection.name, run: () => closing(connection) })),
    onSuccess: () => done(),
  })
}
