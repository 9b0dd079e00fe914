/** The fields of a message with which ActiveMQ's clients ask for a scheduled delivery or a message group. */
import {
  ACTIVEMQ_NAMES,
  bytesEnd,
  bytesStart,
  FormatCode,
  integerAt,
  Property,
  type Sections,
  textEquals,
  valueEnd,
} from '@warren/amqp10-codec'
import { LinkError } from '../frames/errors.ts'

const { DELAY, GROUP, JOB_ID, REPEATING_ANNOTATIONS, REPEATING_PROPERTIES } = ACTIVEMQ_NAMES

/** One object is reused for the messages of a link. */
export class ActiveMqFields {
  /** 0 if the message has no `AMQ_SCHEDULED_DELAY`. */
  delayMs = 0
  /** The position of the application property `JMSXGroupID`, or else of `group-id`. Negative without either. */
  group = -1

  /** Hot. Throws for a message that asks to be repeated. A forwarded message has had its schedule at its source. */
  read(sections: Sections, isForwarded: boolean): void {
    const { buffer, applicationProperties, applicationPropertiesEnd: end } = sections
    this.delayMs = 0
    this.group = sections.property(Property.groupId)
    if (sections.messageAnnotations >= 0 && !isForwarded)
      for (const name of REPEATING_ANNOTATIONS) refuseIfSet(buffer, sections.annotation(name), name)

    let isScheduled = false
    for (let key = applicationProperties < 0 ? end : sections.entriesOf(applicationProperties); key < end;) {
      const value = valueEnd(buffer, key, end)
      const initial = FormatCode.isText(buffer[key]) ? buffer[bytesStart(buffer, key)] : undefined
      if (initial === DELAY[0]) isScheduled = true
      else if (initial === GROUP[0] && textEquals(buffer, key, GROUP)) this.group = value
      key = valueEnd(buffer, value, end)
    }
    if (isScheduled && !isForwarded && sections.applicationProperty(JOB_ID) < 0) this.#readSchedule(sections)
  }

  #readSchedule(sections: Sections): void {
    const { buffer } = sections
    for (const name of REPEATING_PROPERTIES) refuseIfSet(buffer, sections.applicationProperty(name), name)
    const at = sections.applicationProperty(DELAY)
    if (at < 0 || buffer[at] === FormatCode.NULL) return
    const delayMs = integerOf(buffer, at)
    if (delayMs === undefined) throw new LinkError('invalid-field', `${DELAY} must be a number of milliseconds`)
    this.delayMs = Math.max(0, delayMs)
  }
}

/** Zero and the empty string ask for nothing. */
function refuseIfSet(buffer: Buffer, at: number, name: Buffer): void {
  if (at < 0 || buffer[at] === FormatCode.NULL || integerOf(buffer, at) === 0) return
  if (FormatCode.isText(buffer[at]) && bytesStart(buffer, at) === bytesEnd(buffer, at)) return
  throw new LinkError('not-implemented', `${name} is not supported: a message can be delayed, but not repeated`)
}

/** ActiveMQ also accepts a number as text. */
function integerOf(buffer: Buffer, at: number): number | undefined {
  if (!FormatCode.isText(buffer[at])) return integerAt(buffer, buffer[at] ?? 0, at + 1)
  const text = buffer.toString('latin1', bytesStart(buffer, at), bytesEnd(buffer, at))
  return /^[+-]?\d{1,19}$/.test(text) ? Number(text) : undefined
}
