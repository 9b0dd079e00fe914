/** The errors for bad framing and method order, with the texts of RabbitMQ 3.10. */
import { assertNever } from '@warren/kernel'
import type { DecodeError } from '../bytes/decode-error.ts'
import { CLASS_BASIC } from '../generated/method-ids.ts'
import { AmqpError } from './amqp-error.ts'
import { payloadSnippet } from './erlang-binary.ts'
import { ReplyCode } from './reply-code.ts'

const BASIC_PUBLISH_METHOD = 40

export function expectedMethodFrame(): AmqpError {
  return new AmqpError(ReplyCode.unexpectedFrame, 'expected method frame, got non method frame instead')
}

export function expectedContentHeader(): AmqpError {
  return duringPublish('expected content header for class 60, got non content header frame instead')
}

export function wrongContentClass(classId: number): AmqpError {
  return duringPublish(`expected content header for class ${CLASS_BASIC}, got one for class ${classId} instead`)
}

export function expectedContentBody(): AmqpError {
  return duringPublish('expected content body, got non content body frame instead')
}

/** A frame that is not allowed on its channel, such as a heartbeat on channel 1. */
export function unexpectedFrame(type: number, buffer: Buffer, payloadStart: number, payloadEnd: number): AmqpError {
  const snippet = payloadSnippet(buffer, payloadStart, payloadEnd)
  return new AmqpError(ReplyCode.unexpectedFrame, `type ${type}, ${snippet}`)
}

/** The body exceeds its announced size. RabbitMQ 3.10 does not detect this. */
export function bodyTooLong(bodyBytes: number, receivedBytes: number): AmqpError {
  return new AmqpError(
    ReplyCode.frameError,
    `content body has ${receivedBytes} bytes, its header announced ${bodyBytes}`,
    { classId: CLASS_BASIC, methodId: BASIC_PUBLISH_METHOD },
  )
}

/** The first method on a channel is not channel.open. */
export function expectedChannelOpen(): AmqpError {
  return new AmqpError(ReplyCode.channelError, "expected 'channel.open'")
}

export function secondChannelOpen(): AmqpError {
  return new AmqpError(ReplyCode.channelError, "second 'channel.open' seen")
}

/** `state` is RabbitMQ's word for the connection's state: `starting`, `tuning`, `opening`, `running`, ... */
export function unexpectedConnectionMethod(state: string): AmqpError {
  return new AmqpError(ReplyCode.channelError, `unexpected method in connection state ${state}`)
}

/** A known method that a client must not send to a broker. */
export function unimplementedMethod(classId: number, methodId: number): AmqpError {
  return new AmqpError(ReplyCode.commandInvalid, 'unimplemented method', { classId, methodId })
}

/** The error for undecodable input, attributed to the method if it is known. RabbitMQ just closes the socket. */
export function decodeErrorToAmqp(error: DecodeError, classId = 0, methodId = 0): AmqpError {
  switch (error.kind) {
    case 'unknownMethod':
      return new AmqpError(ReplyCode.commandInvalid, `unknown method ${error.classId}/${error.methodId}`, {
        classId: error.classId,
        methodId: error.methodId,
      })
    case 'truncated':
    case 'cutValue':
      return syntaxError('a field is longer than its frame', classId, methodId)
    case 'trailingBytes':
      return syntaxError(`${error.bytes} bytes after the last field`, classId, methodId)
    case 'invalidText':
      return syntaxError('a short string is not UTF-8', classId, methodId)
    case 'unknownFieldType':
      return syntaxError(`unknown field type ${fieldTag(error.tag)} in a table`, classId, methodId)
    case 'tooDeep':
      return syntaxError(`tables nested deeper than ${error.depthMax}`, classId, methodId)
    case 'wrongClass':
      return wrongContentClass(error.classId)
    default:
      return assertNever(error)
  }
}

function duringPublish(explanation: string): AmqpError {
  return new AmqpError(ReplyCode.unexpectedFrame, explanation, {
    classId: CLASS_BASIC,
    methodId: BASIC_PUBLISH_METHOD,
  })
}

function syntaxError(explanation: string, classId: number, methodId: number): AmqpError {
  return new AmqpError(ReplyCode.syntaxError, explanation, { classId, methodId })
}

function fieldTag(tag: number): string {
  return tag > 32 && tag < 127 ? `'${String.fromCharCode(tag)}'` : String(tag)
}
