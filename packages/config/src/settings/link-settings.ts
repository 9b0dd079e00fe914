/** A node's defaults for its shovels and federation links. */
import { fail, ok, type Result } from '@warren/kernel'
import { type OutgoingTls, outgoingTlsOf, outgoingTlsSettings } from '../tls/outgoing-tls.ts'
import type { TlsDependencies } from '../tls/tls-options.ts'
import { single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, text } from '../values/setting-type.ts'

const AMQP_0_9_1 = 'amqp_client.ssl_options'
const AMQP_1_0 = 'amqp10_client.ssl_options'
const UNSUPPORTED_OPTION = /^amqp10_client\.ssl_options\.(?:cacerts|verify_fun|partial_chain)(?:\.|$)/

export const LINK_TLS_SETTINGS = {
  ...outgoingTlsSettings('amqp091Link', AMQP_0_9_1),
  ...outgoingTlsSettings('amqp10Link', AMQP_1_0),
}

export const LINK_SETTINGS = {
  areShovelQueuesPredeclared: single({
    key: 'shovel.topology.predeclared',
    type: BOOLEAN,
    default: false,
    text: 'The default of `src-predeclared` and `dest-predeclared`: whether shovels wait for their queues instead of declaring them.',
  }),
  shovelMode: single({
    key: 'shovel.operating_mode',
    type: text('a word', 'standard'),
    default: 'standard',
    text: 'With any value other than `standard`, the node runs no shovels, including those of a migration. Give all nodes the same value.',
  }),
  ...LINK_TLS_SETTINGS,
}

/** The defaults for `amqps` addresses, or the reason why no such address can be used. */
export type LinkTls = Result<OutgoingTls, string>

/**
 * Earlier releases started with any `amqp10_client` setting. One that cannot be honoured therefore fails only the
 * connections that it would protect.
 */
export function linkTlsOf(
  values: ValuesOf<typeof LINK_TLS_SETTINGS>,
  ignoredKeys: readonly string[],
  dependencies: TlsDependencies,
): Record<'amqp091' | 'amqp10', LinkTls> {
  const problems = ignoredKeys
    .filter((key) => UNSUPPORTED_OPTION.test(key))
    .map((key) => `${key} is not supported. Use ${AMQP_1_0}.cacertfile`)
  const amqp10 = outgoingTlsOf('amqp10Link', AMQP_1_0, values, { ...dependencies, problems })
  const [problem] = problems
  if (problem !== undefined) dependencies.warnings.push(`AMQP 1.0 shovels cannot use TLS: ${problem}`)
  return {
    amqp091: ok(outgoingTlsOf('amqp091Link', AMQP_0_9_1, values, dependencies)),
    amqp10: problem === undefined ? ok(amqp10) : fail(problem),
  }
}
