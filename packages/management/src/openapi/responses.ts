/**
 * The type of each JSON response of a hand-written route. `scripts/generate/generate-actions.ts` turns the types and
 * their comments into the schemas of the OpenAPI document.
 *
 * A key is a status other than 200 if needed, a method, and one or more routes. `*` ends a prefix of routes, and applies
 * only if no key has the exact route. The status of an error may stand alone. A list is paged if its route takes `page`.
 */
import type * as migration from '@warren/migration'
import type { Json } from '@warren/model'
import type * as actions from '@warren/operations'
import type * as api from '@warren/operations/types'

type Output<Action extends { run(...given: never[]): unknown }> = api.ActionOutput<Action>
type Returned<Run extends (...given: never[]) => unknown> = Awaited<ReturnType<Run>>
type Exported = typeof actions & typeof migration
type Empty = readonly []

/** The result of each action by its exported name, for the routes that actions declare. */
export type ActionResults = {
  [Name in keyof Exported]: Output<Extract<Exported[Name], { run(...given: never[]): unknown }>>
}

export interface Responses {
  default: api.ApiError
  '503 GET /health/* /healthchecks/* /aliveness-test/:vhost': api.FailedCheck | api.ApiError

  'GET /overview /vhosts/:vhost/overview': api.Overview
  'GET /cluster-name': { readonly name: string; readonly colour?: Json }
  'GET /nodes': api.Node[]
  'GET /nodes/:node': api.Node
  'GET /nodes/:node/memory': { readonly memory: api.MemoryBreakdown }
  'GET /nodes/:node/memory/relative': { readonly memory: Readonly<Record<string, number>> }
  'GET /nodes/:node/memory/ets*': { readonly ets_tables_memory: 'no_tables' }
  'GET /auth/attempts/:node': Returned<typeof api.loginRows>
  'GET /auth/attempts/:node/source /extensions': Empty
  'GET /feature-flags': api.FeatureFlag[]
  'GET /deprecated-features /deprecated-features/used': api.DeprecatedFeature[]
  'GET /whoami': api.Identity
  'GET /version': string
  'GET /health/* /healthchecks/* /aliveness-test/:vhost': api.PassedCheck

  'GET /queues /queues/detailed /queues/:vhost': api.Queue[]
  'GET /queues/:vhost/:name': api.Queue
  'GET /queues/quorum/:vhost/:name/status': api.ReplicaStatus[]

  'GET /stream/connections /stream/connections/:vhost': api.Connection[]
  'GET /stream/connections/:vhost/:name': api.Connection
  'GET /stream/publishers* /stream/connections/:vhost/:name/publishers': api.StreamPublisher[]
  'GET /stream/consumers* /stream/connections/:vhost/:name/consumers': api.StreamConsumer[]
  'GET /stream/:vhost/:name/tracking': Record<'offsets' | 'writers', Record<string, bigint>>
  'GET /stream/super-streams/:vhost/:name': api.ObjectName & { partitions: (api.Queue & { binding_key: string })[] }

  'GET /exchanges /exchanges/:vhost': api.Exchange[]
  'GET /exchanges/:vhost/:name': api.Exchange
  'POST /exchanges/:vhost/:name/route': api.FollowedRoute
  'GET /bindings* /queues/:vhost/:name/bindings /exchanges/:vhost/:name/bindings/*': api.Binding[]
  'GET /bindings/:vhost/e/:source/:kind/:destination/:props': api.Binding

  'POST /exchanges/:vhost/:name/publish': { readonly routed: boolean }
  'POST /exchanges/:vhost/:name/messages': api.PublishedBatch
  'POST /queues/:vhost/:name/get': api.FetchedMessage[]
  'POST /queues/:vhost/:name/messages/take': api.FetchedBatch
  'GET /queues/:vhost/:name/messages /exchanges/:vhost/:name/scheduled': api.MessagesPage
  'GET /queues/:vhost/:name/messages/:index': api.MessageView

  'GET /connections /vhosts/:vhost/connections /connections/username/:user': api.Connection[]
  'GET /connections/:name': api.Connection
  'GET /connections/:name/sessions': api.Amqp10Session[]
  'GET /channels /vhosts/:vhost/channels /connections/:name/channels': api.Channel[]
  'GET /channels/:name': api.Channel
  'GET /consumers /consumers/:vhost': api.Consumer[]
  'GET /applications /applications/:vhost': (api.ApplicationFacts & api.Traffic)[]

  'GET /mqtt/sessions /mqtt/sessions/:vhost': api.MqttSessionRow[]
  'GET /mqtt/retained/:vhost/:name': api.MqttRetainedMessage

  'GET /vhosts': api.Vhost[]
  'GET /vhosts/:name': api.Vhost
  'GET /users /users/without-permissions': api.UserRecord[]
  'GET /users/:user': api.UserRecord
  'GET /auth/hash_password/:password': { readonly ok: string }
  'GET /permissions /users/:user/permissions /vhosts/:vhost/permissions': api.UserPermission[]
  'GET /permissions/:vhost/:user': api.UserPermission
  'GET /topic-permissions* /users/:user/topic-permissions /vhosts/:vhost/topic-permissions': api.TopicPermission[]

  'GET /policies* /operator-policies*': api.Policy[]
  'GET /policies/:vhost/:name /operator-policies/:vhost/:name': api.Policy
  'GET /parameters /parameters/:component /parameters/:component/:vhost': api.Parameter[]
  'GET /parameters/*': api.Parameter
  'GET /global-parameters': api.GlobalParameter[]
  'GET /global-parameters/:name': api.GlobalParameter
  'GET /vhost-limits*': { readonly vhost: string; readonly value: api.Limits }[]
  'GET /user-limits*': { readonly user: string; readonly value: api.Limits }[]
  'GET /definitions /definitions/:of /all-configuration': api.Definitions

  'GET /shovels /shovels/:vhost': api.ShovelJson[]
  'GET /shovels/:vhost/:name /shovels/vhost/:vhost/:name': api.ShovelJson
  'GET /federation-links*': api.FederationLink[]
  '409 PUT /migration': Output<typeof migration.startStep>
  '409 POST /migration/rehearsal': Output<typeof migration.rehearseStep>
  '409 POST /migration/handover': api.ApiError
  '409 DELETE /migration': api.ApiError
  '409 POST /standby/promotion': api.ApiError
  '409 POST /standby/switchover': api.ApiError

  'GET /queues/:vhost/:name/publishers': api.QueuePublisher[]
  'POST /policy-preview/:vhost': Output<typeof api.previewPolicy>
  'POST /definitions-compare*': Output<typeof api.compareDocument>

  'GET /auth': api.OAuthSettings
  'POST /login': 'ok'
  'GET /session': (api.Identity & { readonly from_header?: true }) | null
  'POST /session': api.Identity
  'DELETE /session': { readonly address: string }
  'POST /session/provider': { readonly address: string }
}
