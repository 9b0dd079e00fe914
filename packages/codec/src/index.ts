export { ByteReader, bytesEqual } from './bytes/byte-reader.ts'
export { ByteWriter, cutText } from './bytes/byte-writer.ts'
export type { DecodeError } from './bytes/decode-error.ts'
export { readU16, readU32, readU64, writeU16, writeU32, writeU64 } from './bytes/integers.ts'
export * from './chunks/chunk.ts'
export { ChunkBuilder } from './chunks/chunk-builder.ts'
export { cutChunk } from './chunks/cut-chunk.ts'
export { EntryCursor } from './chunks/entry-cursor.ts'
export * from './chunks/sub-batch.ts'
export * from './chunks/tracking-entry.ts'
export { type BasicProperties, decodeProperties, encodeProperties } from './content/basic-properties.ts'
export {
  BODY_PAYLOAD_BYTES_MAX,
  type ContentParts,
  contentBitsOffset,
  contentBodyBytes,
  contentBodyOffset,
  contentExchange,
  contentFrontEnd,
  contentHeaderOffset,
  contentIsPersistent,
  contentRoutingKey,
  contentWithFront,
  copyBody,
  copyBodyPart,
  encodeBodyFrames,
  encodeContent,
  encodeContentHeader,
  readContentHeaders,
  readContentProperties,
} from './content/content.ts'
export { ContentAssembler, type ContentBuffers } from './content/content-assembler.ts'
export * from './content/content-extension.ts'
export { ContentIds } from './content/content-ids.ts'
export { type ContentChanges, rewriteContent } from './content/content-rewriter.ts'
export * from './content/delivery-writer.ts'
export { readContentHeader, readFrameHeader, repairHeaders, textHeaderOffset } from './content/header-lookup.ts'
export * from './content/mqtt-content.ts'
export { PropertyEditor } from './content/property-editor.ts'
export { FLAG_EXPIRATION, FLAG_HEADERS, FLAG_REPLY_TO, FLAG_USER_ID } from './content/property-flags.ts'
export { PropertyScan } from './content/property-scan.ts'
export { AmqpError, replyText } from './errors/amqp-error.ts'
export { erlangBinary } from './errors/erlang-binary.ts'
export {
  decodeErrorToAmqp,
  expectedChannelOpen,
  expectedContentBody,
  expectedContentHeader,
  expectedMethodFrame,
  secondChannelOpen,
  unexpectedConnectionMethod,
  unexpectedFrame,
  unimplementedMethod,
} from './errors/protocol-errors.ts'
export { type ErrorScope, ReplyCode, replyScope } from './errors/reply-code.ts'
export {
  FRAME_BODY,
  FRAME_BYTES_DEFAULT,
  FRAME_BYTES_MIN,
  FRAME_END,
  FRAME_HEAD_BYTES,
  FRAME_HEADER,
  FRAME_HEARTBEAT,
  FRAME_METHOD,
  FRAME_OVERHEAD_BYTES,
  HEARTBEAT_FRAME,
} from './frames/frame.ts'
export type { FrameError } from './frames/frame-error.ts'
export { FrameScanner } from './frames/frame-scanner.ts'
export * from './frames/protocol-header.ts'
export * from './generated/method-ids.ts'
export type * from './generated/method-types.ts'
export { decodeMethod, encodeMethodFrame, hasContent, methodClassId, methodNumber } from './methods/method-codec.ts'
export * from './methods/publish-reader.ts'
export {
  isSettlement,
  NACK_REQUEUE,
  REJECT_REQUEUE,
  SETTLEMENT_FRAME_BYTES,
  SETTLEMENT_MULTIPLE,
  settlementBits,
  settlementTag,
  takeAckRun,
  writeAck,
  writeNack,
} from './methods/settlement.ts'
export { undecodableMethod } from './methods/undecodable-method.ts'
export * from './tables/field-table.ts'
export * from './tables/field-table-codec.ts'
export * from './tables/plain-table.ts'
export { hasMalformedValue, TABLE_DEPTH_MAX, tableEntryEnd } from './tables/table-scan.ts'
