// Routes and fields that only the recording of RabbitMQ 4.2 covers. They are sent last, while a client has an exclusive
// queue and has published one message.
import { BOB, get, type HttpRequest, post, put, remove } from './request-forms.ts'

const NOBODY = { as: null }
const LEADERLESS = '/health/checks/quorum-queues-without-elected-leaders'

export const NEWER_REQUESTS: readonly HttpRequest[] = [
  get('/queues/%2F/exclusive?columns=owner_pid_details,exclusive'),
  get('/queues?columns=name,owner_pid_details.name&page=1&name=exclusive'),
  get('/queues/detailed?columns=name,messages_persistent&page=1&name=exclusive'),
  get('/queues/%2F/exclusive?columns=message_stats'),
  get('/vhosts/%2F?columns=recv_oct,send_oct,recv_oct_details,send_oct_details'),
  get('/connections/{connection}/sessions'),
  get('/connections/nope/sessions'),
  get('/version', NOBODY),
  get('/deprecated-features?columns=name,deprecation_phase,state'),
  get('/deprecated-features/used?columns=name'),
  get('/auth/hash_password/secret'),
  get('/auth/hash_password/secret', BOB),
  get('/config/effective', BOB),
  get('/nodes/{node}/memory/ets/nope'),
  get('/nodes/nope/memory/ets'),
  ...['is-in-service', 'ready-to-serve-clients', 'below-node-connection-limit', 'reached-target-cluster-size'].flatMap(
    (check) => [get(`/health/checks/${check}`), get(`/health/checks/${check}`, NOBODY)],
  ),
  get('/health/checks/metadata-store/initialized'),
  get('/health/checks/metadata-store/initialized', NOBODY),
  get('/health/checks/metadata-store/initialized/with-data'),
  get('/health/checks/protocol-listener/amqp,http'),
  get(`${LEADERLESS}/all-vhosts/`),
  get(`${LEADERLESS}/all-vhosts/pattern/a`),
  get(`${LEADERLESS}/vhost/%2F/`),
  get(`${LEADERLESS}/vhost/%2F/pattern/a`),
  put('/parameters/vhost-limits/%2F/limits', { value: { 'max-queues': 50 } }),
  put('/parameters/vhost-limits/%2F/limits', { value: { 'max-queues': 60 } }),
  put('/parameters/vhost-limits/%2F/limits', { value: { zz: 1 } }),
  get('/vhost-limits/%2F'),
  remove('/parameters/vhost-limits/%2F/limits'),
  put('/parameters/operator_policy/%2F/op', {
    value: { pattern: '^a', definition: { 'max-length': 1 }, priority: 0, 'apply-to': 'queues' },
  }),
  get('/operator-policies/%2F/op'),
  remove('/parameters/operator_policy/%2F/op'),
  get('/operator-policies/%2F/op'),
  put('/vhosts/kept', {}),
  post('/vhosts/kept/deletion/protection'),
  remove('/vhosts/kept'),
  remove('/vhosts/kept/deletion/protection'),
  remove('/vhosts/kept'),
]
