/** Messages that came back rest before the next attempt; when what failed is mended they need not. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Form } from '../../../parts/form/form.tsx'
import { Panel } from '../../../parts/form/panel.tsx'
import { Notice } from '../../../parts/notice.tsx'
import { apiPath } from '../../../state/api.ts'
import type { Queue } from '../../../state/shapes.ts'
import { counted } from '../../../text/amounts.ts'

export function PausesForm({ queue }: { readonly queue: Queue }): JSX.Element {
  const { vhost, name, messages_delayed: resting = 0 } = queue
  const [ended, setEnded] = useState<number | undefined>(undefined)
  return (
    <Panel title={`End the pauses in ${name}`}>
      <Form
        action="End pauses"
        request={{ method: 'DELETE', path: apiPath('queues', vhost, name, 'pauses') }}
        ctl={['end_pauses', '-p', vhost, name]}
        onDone={(answer) => setEnded((answer as { readonly messages: number }).messages)}
      >
        <p class="quiet">
          Resting now: {counted(resting, 'message')}. All that rest are ready at once; what fails again rests as long as
          it would have.
        </p>
        <div aria-live="polite">
          {ended === undefined ? null : <Notice tone="good" title={`${counted(ended, 'pause')} ended.`} />}
        </div>
      </Form>
    </Panel>
  )
}
