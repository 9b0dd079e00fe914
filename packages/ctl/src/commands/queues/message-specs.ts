/** The commands that start a job on messages, which ctl may wait for, and the list of dropped messages. */

import { isFacts } from '../../output/facts.ts'
import { type CommandSpec, type Invocation, inSection } from '../../spec/command-spec.ts'
import { EXIT_UNAVAILABLE } from '../../spec/exit-code.ts'
import { list } from '../../spec/spec-parts.ts'
import { adapted } from '../actions/action-specs.ts'

/** A rate-limited job can take days. */
const WAIT_SECONDS = 7 * 24 * 3600

const JOB = {
  timeoutSeconds: WAIT_SECONDS,
  // An older node ignores --wait and returns a running job, which must not look like success.
  exitCodeOf: (value, { options }) =>
    options['wait'] === true && isFacts(value) && 'state' in value && value['complete'] !== true ? EXIT_UNAVAILABLE : 0,
} as const satisfies Partial<CommandSpec>

/**
 * An older node obeys only one kind of selection and ignores empty values, so it would move or delete other messages than
 * those selected. Such options are sent under a command name that it refuses.
 */
function strictName({ spec, options }: Invocation): string {
  const has = (name: string): boolean => options[name] !== undefined
  const kinds = [has('all'), has('first'), has('indexes'), ['contains', 'routing-key', 'header'].some(has)]
  const isMisread =
    kinds.filter(Boolean).length > 1 ||
    options['contains'] === '' ||
    (has('indexes') && !/^\d+(?:,\d+)*$/.test(String(options['indexes']))) ||
    (has('header') && /^(?:=|[^=]*=$|$)/.test(String(options['header']))) ||
    (has('to-key') && !has('to-exchange'))
  return isMisread ? `${spec.name}_strict` : spec.name
}

export const MESSAGE_SPECS = inSection('Queues', [
  adapted('move_messages', { ...JOB, requestName: strictName }),
  adapted('redrive', JOB),
  adapted('restore_dropped', { ...JOB, requestName: strictName }),
  adapted('cancel_scheduled_messages', JOB),
  list({
    name: 'list_dropped',
    summary: 'Lists queues that retain dropped messages (retain-dropped), with message counts',
    usage: '[--vhost <vhost>]',
    banner: ({ vhost }) => `Listing retained dropped messages in vhost '${vhost}' ...`,
    preset: 'queue messages message_bytes kept_in',
  }),
])
