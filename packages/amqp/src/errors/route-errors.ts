/** Routes that lead nowhere as AMQP errors. */
import type { Route } from '@warren/broker'
import { AmqpError, ReplyCode } from '@warren/codec'
import type { UserName, VhostName } from '@warren/kernel'
import { domainErrorToAmqp } from './domain-errors.ts'

export type RefusedRoute = Pick<Route, 'exchange' | 'outcome'> & { readonly routingKey: string }

/** Why a message with this route is refused. */
export function routeError(route: RefusedRoute, vhost: VhostName, user: UserName): AmqpError {
  const entity = { entity: 'exchange', name: route.exchange, vhost } as const
  switch (route.outcome) {
    case 'accessRefused':
      return domainErrorToAmqp({ kind: 'accessRefused', ...entity, name: route.exchange || 'amq.default', user })
    case 'topicAccessRefused': {
      const { exchange, routingKey } = route
      return domainErrorToAmqp({ kind: 'topicAccessRefused', exchange, routingKey, vhost, user })
    }
    case 'internal':
      return new AmqpError(
        ReplyCode.accessRefused,
        `cannot publish to internal exchange '${route.exchange}' in vhost '${vhost}'`,
      )
    default:
      return domainErrorToAmqp({ kind: 'notFound', ...entity })
  }
}
