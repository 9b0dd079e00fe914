/** Ends the retry delay of all delayed messages in a queue. */

import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Form } from '../../../parts/form/form.tsx'
import { Panel } from '../../../parts/form/panel.tsx'
import { Notice } from '../../../parts/notice.tsx'
import { apiPath } from '../../../state/api.ts'
import type { Queue } from '../../../state/api-types.ts'
import { counted } from '../../../text/amounts.ts'
import { ctlWords } from '../../../text/shell.ts'

export function RetryForm({ queue }: { readonly queue: Queue }): JSX.Element {
  const { vhost, name, messages_delayed: delayed = 0 } = queue
  const [ended, setEnded] = useState<number | undefined>(undefined)
  return (
    <Panel title={`Retry delayed messages in ${name}`}>
      <Form
        action="Retry now"
        request={{ method: 'DELETE', path: apiPath('queues', vhost, name, 'pauses') }}
        ctl={ctlWords('end_retry_delays', [name], { vhost })}
        onDone={(answer) => setEnded((answer as { readonly messages: number }).messages)}
      >
        <p class="quiet">
          Delayed: {counted(delayed, 'message')}. All delayed messages become ready immediately. A message that fails
          again continues with its normal backoff.
        </p>
        <div aria-live="polite">
          {ended === undefined ? null : <Notice tone="good" title={`${counted(ended, 'message')} made ready.`} />}
        </div>
      </Form>
    </Panel>
  )
}
