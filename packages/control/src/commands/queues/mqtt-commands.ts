/** The commands on MQTT sessions and retained messages. */
import {
  deleteMqttRetained,
  deleteMqttSession,
  listMqttRetained,
  listMqttSessions,
  showMqttRetained,
  showMqttSession,
} from '@warren/operations'
import { actionCommand, rowsReply } from '../../adapter/action-command.ts'
import {
  type ControlCommandTable,
  done,
  flagOption,
  numberOption,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'

export const MQTT_COMMANDS: ControlCommandTable = {
  list_mqtt_sessions: actionCommand(listMqttSessions, {
    arguments: 0,
    input: ({ request }) => ({
      vhosts: [vhostOption(request)],
      contains: textOption(request, 'contains'),
      includesEnded: flagOption(request, 'ended'),
    }),
    reply: ({ rows, warnings }, context) => rowsReply(context, rows, warnings),
  }),
  show_mqtt_session: actionCommand(showMqttSession, {
    arguments: 1,
    input: ({ request }, clientId = '') => ({ vhost: vhostOption(request), clientId }),
    reply: ({ details, warnings }) => done(warnings.length === 0 ? details : { ...details, warnings }),
  }),
  delete_mqtt_session: actionCommand(deleteMqttSession, {
    arguments: 1,
    input: ({ request }, clientId = '') => ({ vhost: vhostOption(request), clientId }),
  }),
  list_mqtt_retained: actionCommand(listMqttRetained, {
    arguments: 0,
    input: ({ request }) => ({ vhosts: [vhostOption(request)], filter: textOption(request, 'filter') }),
    reply: ({ rows, warnings }, context) => rowsReply(context, rows, warnings),
  }),
  show_mqtt_retained: actionCommand(showMqttRetained, {
    arguments: 1,
    input: ({ request }, topic = '') => ({
      vhost: vhostOption(request),
      topic,
      truncate: numberOption(request, 'truncate'),
      isBase64: flagOption(request, 'base64'),
    }),
    reply: ({ message }) => done(message),
  }),
  delete_mqtt_retained: actionCommand(deleteMqttRetained, {
    arguments: 1,
    input: ({ request }, filter = '') => ({ vhost: vhostOption(request), filter }),
    reply: done,
  }),
}
