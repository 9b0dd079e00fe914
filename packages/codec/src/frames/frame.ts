/** The frame of AMQP 0-9-1 §2.3.5: type(1) channel(2) size(4) payload end(1). */

export const FRAME_METHOD = 1
export const FRAME_HEADER = 2
export const FRAME_BODY = 3
export const FRAME_HEARTBEAT = 8

export type FrameType = typeof FRAME_METHOD | typeof FRAME_HEADER | typeof FRAME_BODY | typeof FRAME_HEARTBEAT

export const FRAME_END = 0xce
/** Type, channel and size. */
export const FRAME_HEAD_BYTES = 7
/** What a frame adds to its payload. */
export const FRAME_OVERHEAD_BYTES = 8
/** The lowest frame_max that may be negotiated (AMQP 0-9-1, frame-min-size). */
export const FRAME_BYTES_MIN = 4096
/** The frame_max offered in connection.tune, the same as RabbitMQ's. */
export const FRAME_BYTES_DEFAULT = 131072

/** A complete heartbeat frame. It is shared and must not be modified. */
export const HEARTBEAT_FRAME: Buffer = Buffer.from([FRAME_HEARTBEAT, 0, 0, 0, 0, 0, 0, FRAME_END])
