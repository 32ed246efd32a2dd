// Generated from the .proto files by `pnpm schema`.
import $protobuf from 'protobufjs/minimal.js'

const $Reader = $protobuf.Reader,
  $Writer = $protobuf.Writer,
  $util = $protobuf.util
const $Object = $util.global.Object,
  $undefined = $util.global.undefined,
  $Error = $util.global.Error,
  $RangeError = $util.global.RangeError

const $root = {}

export const mvccpb = ($root.mvccpb = (() => {
  const mvccpb = {}

  mvccpb.KeyValue = (function () {
    const KeyValue = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    KeyValue.prototype.key = $util.newBuffer([])
    KeyValue.prototype.create_revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    KeyValue.prototype.mod_revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    KeyValue.prototype.version = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    KeyValue.prototype.value = $util.newBuffer([])
    KeyValue.prototype.lease = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    KeyValue.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(10).bytes(message.key)
      if (
        message.create_revision != null &&
        $Object.hasOwnProperty.call(message, 'create_revision') &&
        (typeof message.create_revision === 'object'
          ? message.create_revision.low || message.create_revision.high
          : message.create_revision !== 0)
      )
        writer.uint32(16).int64(message.create_revision)
      if (
        message.mod_revision != null &&
        $Object.hasOwnProperty.call(message, 'mod_revision') &&
        (typeof message.mod_revision === 'object'
          ? message.mod_revision.low || message.mod_revision.high
          : message.mod_revision !== 0)
      )
        writer.uint32(24).int64(message.mod_revision)
      if (
        message.version != null &&
        $Object.hasOwnProperty.call(message, 'version') &&
        (typeof message.version === 'object'
          ? message.version.low || message.version.high
          : message.version !== 0)
      )
        writer.uint32(32).int64(message.version)
      if (
        message.value != null &&
        $Object.hasOwnProperty.call(message, 'value') &&
        message.value.length
      )
        writer.uint32(42).bytes(message.value)
      if (
        message.lease != null &&
        $Object.hasOwnProperty.call(message, 'lease') &&
        (typeof message.lease === 'object'
          ? message.lease.low || message.lease.high
          : message.lease !== 0)
      )
        writer.uint32(48).int64(message.lease)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    KeyValue.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.mvccpb.KeyValue()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.create_revision = value
            else delete message.create_revision
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.mod_revision = value
            else delete message.mod_revision
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.version = value
            else delete message.version
            continue
          }
          case 5: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.value = value
            else delete message.value
            continue
          }
          case 6: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.lease = value
            else delete message.lease
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return KeyValue
  })()

  mvccpb.Event = (function () {
    const Event = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    Event.prototype.type = 0
    Event.prototype.kv = null
    Event.prototype.prev_kv = null

    Event.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.type != null &&
        $Object.hasOwnProperty.call(message, 'type') &&
        message.type !== 0
      )
        writer.uint32(8).int32(message.type)
      if (message.kv != null && $Object.hasOwnProperty.call(message, 'kv'))
        $root.mvccpb.KeyValue.encode(message.kv, writer.uint32(18).fork(), _depth + 1).ldelim()
      if (message.prev_kv != null && $Object.hasOwnProperty.call(message, 'prev_kv'))
        $root.mvccpb.KeyValue.encode(message.prev_kv, writer.uint32(26).fork(), _depth + 1).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    Event.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.mvccpb.Event()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if ((value = reader.int32())) message.type = value
            else delete message.type
            continue
          }
          case 2: {
            if (wireType !== 2) break
            message.kv = $root.mvccpb.KeyValue.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.kv,
            )
            continue
          }
          case 3: {
            if (wireType !== 2) break
            message.prev_kv = $root.mvccpb.KeyValue.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.prev_kv,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    Event.EventType = (function () {
      const valuesById = $Object.create(null),
        values = $Object.create(valuesById)
      values[(valuesById[0] = 'PUT')] = 0
      values[(valuesById[1] = 'DELETE')] = 1
      return values
    })()

    return Event
  })()

  return mvccpb
})())

export const authpb = ($root.authpb = (() => {
  const authpb = {}

  authpb.UserAddOptions = (function () {
    const UserAddOptions = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    UserAddOptions.prototype.no_password = false

    UserAddOptions.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.no_password != null &&
        $Object.hasOwnProperty.call(message, 'no_password') &&
        message.no_password !== false
      )
        writer.uint32(8).bool(message.no_password)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    UserAddOptions.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.authpb.UserAddOptions()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.no_password = value
            else delete message.no_password
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return UserAddOptions
  })()

  authpb.User = (function () {
    const User = function (properties) {
      this.roles = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    User.prototype.name = $util.newBuffer([])
    User.prototype.password = $util.newBuffer([])
    User.prototype.roles = $util.emptyArray
    User.prototype.options = null

    User.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name.length
      )
        writer.uint32(10).bytes(message.name)
      if (
        message.password != null &&
        $Object.hasOwnProperty.call(message, 'password') &&
        message.password.length
      )
        writer.uint32(18).bytes(message.password)
      if (message.roles != null && message.roles.length)
        for (let i = 0; i < message.roles.length; ++i) writer.uint32(26).string(message.roles[i])
      if (message.options != null && $Object.hasOwnProperty.call(message, 'options'))
        $root.authpb.UserAddOptions.encode(
          message.options,
          writer.uint32(34).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    User.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.authpb.User()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.name = value
            else delete message.name
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.password = value
            else delete message.password
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if (!(message.roles && message.roles.length)) message.roles = []
            message.roles.push(reader.stringVerify())
            continue
          }
          case 4: {
            if (wireType !== 2) break
            message.options = $root.authpb.UserAddOptions.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.options,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return User
  })()

  authpb.Permission = (function () {
    const Permission = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    Permission.prototype.permType = 0
    Permission.prototype.key = $util.newBuffer([])
    Permission.prototype.range_end = $util.newBuffer([])

    Permission.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.permType != null &&
        $Object.hasOwnProperty.call(message, 'permType') &&
        message.permType !== 0
      )
        writer.uint32(8).int32(message.permType)
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(18).bytes(message.key)
      if (
        message.range_end != null &&
        $Object.hasOwnProperty.call(message, 'range_end') &&
        message.range_end.length
      )
        writer.uint32(26).bytes(message.range_end)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    Permission.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.authpb.Permission()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if ((value = reader.int32())) message.permType = value
            else delete message.permType
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.range_end = value
            else delete message.range_end
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    Permission.Type = (function () {
      const valuesById = $Object.create(null),
        values = $Object.create(valuesById)
      values[(valuesById[0] = 'READ')] = 0
      values[(valuesById[1] = 'WRITE')] = 1
      values[(valuesById[2] = 'READWRITE')] = 2
      return values
    })()

    return Permission
  })()

  authpb.Role = (function () {
    const Role = function (properties) {
      this.keyPermission = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    Role.prototype.name = $util.newBuffer([])
    Role.prototype.keyPermission = $util.emptyArray

    Role.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name.length
      )
        writer.uint32(10).bytes(message.name)
      if (message.keyPermission != null && message.keyPermission.length)
        for (let i = 0; i < message.keyPermission.length; ++i)
          $root.authpb.Permission.encode(
            message.keyPermission[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    Role.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.authpb.Role()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.name = value
            else delete message.name
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.keyPermission && message.keyPermission.length)) message.keyPermission = []
            message.keyPermission.push(
              $root.authpb.Permission.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return Role
  })()

  return authpb
})())

export const leasepb = ($root.leasepb = (() => {
  const leasepb = {}

  leasepb.Lease = (function () {
    const Lease = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    Lease.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    Lease.prototype.TTL = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    Lease.prototype.RemainingTTL = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    Lease.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(8).int64(message.ID)
      if (
        message.TTL != null &&
        $Object.hasOwnProperty.call(message, 'TTL') &&
        (typeof message.TTL === 'object' ? message.TTL.low || message.TTL.high : message.TTL !== 0)
      )
        writer.uint32(16).int64(message.TTL)
      if (
        message.RemainingTTL != null &&
        $Object.hasOwnProperty.call(message, 'RemainingTTL') &&
        (typeof message.RemainingTTL === 'object'
          ? message.RemainingTTL.low || message.RemainingTTL.high
          : message.RemainingTTL !== 0)
      )
        writer.uint32(24).int64(message.RemainingTTL)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    Lease.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.leasepb.Lease()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.TTL = value
            else delete message.TTL
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.RemainingTTL = value
            else delete message.RemainingTTL
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return Lease
  })()

  return leasepb
})())

export const etcdserverpb = ($root.etcdserverpb = (() => {
  const etcdserverpb = {}

  etcdserverpb.AlarmType = (function () {
    const valuesById = $Object.create(null),
      values = $Object.create(valuesById)
    values[(valuesById[0] = 'NONE')] = 0
    values[(valuesById[1] = 'NOSPACE')] = 1
    values[(valuesById[2] = 'CORRUPT')] = 2
    return values
  })()

  etcdserverpb.ResponseHeader = (function () {
    const ResponseHeader = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ResponseHeader.prototype.cluster_id = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    ResponseHeader.prototype.member_id = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    ResponseHeader.prototype.revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    ResponseHeader.prototype.raft_term = $util.Long ? $util.Long.fromBits(0, 0, true) : 0

    ResponseHeader.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.cluster_id != null &&
        $Object.hasOwnProperty.call(message, 'cluster_id') &&
        (typeof message.cluster_id === 'object'
          ? message.cluster_id.low || message.cluster_id.high
          : message.cluster_id !== 0)
      )
        writer.uint32(8).uint64(message.cluster_id)
      if (
        message.member_id != null &&
        $Object.hasOwnProperty.call(message, 'member_id') &&
        (typeof message.member_id === 'object'
          ? message.member_id.low || message.member_id.high
          : message.member_id !== 0)
      )
        writer.uint32(16).uint64(message.member_id)
      if (
        message.revision != null &&
        $Object.hasOwnProperty.call(message, 'revision') &&
        (typeof message.revision === 'object'
          ? message.revision.low || message.revision.high
          : message.revision !== 0)
      )
        writer.uint32(24).int64(message.revision)
      if (
        message.raft_term != null &&
        $Object.hasOwnProperty.call(message, 'raft_term') &&
        (typeof message.raft_term === 'object'
          ? message.raft_term.low || message.raft_term.high
          : message.raft_term !== 0)
      )
        writer.uint32(32).uint64(message.raft_term)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ResponseHeader.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.ResponseHeader()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.cluster_id = value
            else delete message.cluster_id
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.member_id = value
            else delete message.member_id
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.revision = value
            else delete message.revision
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.raft_term = value
            else delete message.raft_term
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ResponseHeader
  })()

  etcdserverpb.RangeRequest = (function () {
    const RangeRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    RangeRequest.prototype.key = $util.newBuffer([])
    RangeRequest.prototype.range_end = $util.newBuffer([])
    RangeRequest.prototype.limit = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    RangeRequest.prototype.revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    RangeRequest.prototype.sort_order = 0
    RangeRequest.prototype.sort_target = 0
    RangeRequest.prototype.serializable = false
    RangeRequest.prototype.keys_only = false
    RangeRequest.prototype.count_only = false
    RangeRequest.prototype.min_mod_revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    RangeRequest.prototype.max_mod_revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    RangeRequest.prototype.min_create_revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    RangeRequest.prototype.max_create_revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    RangeRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(10).bytes(message.key)
      if (
        message.range_end != null &&
        $Object.hasOwnProperty.call(message, 'range_end') &&
        message.range_end.length
      )
        writer.uint32(18).bytes(message.range_end)
      if (
        message.limit != null &&
        $Object.hasOwnProperty.call(message, 'limit') &&
        (typeof message.limit === 'object'
          ? message.limit.low || message.limit.high
          : message.limit !== 0)
      )
        writer.uint32(24).int64(message.limit)
      if (
        message.revision != null &&
        $Object.hasOwnProperty.call(message, 'revision') &&
        (typeof message.revision === 'object'
          ? message.revision.low || message.revision.high
          : message.revision !== 0)
      )
        writer.uint32(32).int64(message.revision)
      if (
        message.sort_order != null &&
        $Object.hasOwnProperty.call(message, 'sort_order') &&
        message.sort_order !== 0
      )
        writer.uint32(40).int32(message.sort_order)
      if (
        message.sort_target != null &&
        $Object.hasOwnProperty.call(message, 'sort_target') &&
        message.sort_target !== 0
      )
        writer.uint32(48).int32(message.sort_target)
      if (
        message.serializable != null &&
        $Object.hasOwnProperty.call(message, 'serializable') &&
        message.serializable !== false
      )
        writer.uint32(56).bool(message.serializable)
      if (
        message.keys_only != null &&
        $Object.hasOwnProperty.call(message, 'keys_only') &&
        message.keys_only !== false
      )
        writer.uint32(64).bool(message.keys_only)
      if (
        message.count_only != null &&
        $Object.hasOwnProperty.call(message, 'count_only') &&
        message.count_only !== false
      )
        writer.uint32(72).bool(message.count_only)
      if (
        message.min_mod_revision != null &&
        $Object.hasOwnProperty.call(message, 'min_mod_revision') &&
        (typeof message.min_mod_revision === 'object'
          ? message.min_mod_revision.low || message.min_mod_revision.high
          : message.min_mod_revision !== 0)
      )
        writer.uint32(80).int64(message.min_mod_revision)
      if (
        message.max_mod_revision != null &&
        $Object.hasOwnProperty.call(message, 'max_mod_revision') &&
        (typeof message.max_mod_revision === 'object'
          ? message.max_mod_revision.low || message.max_mod_revision.high
          : message.max_mod_revision !== 0)
      )
        writer.uint32(88).int64(message.max_mod_revision)
      if (
        message.min_create_revision != null &&
        $Object.hasOwnProperty.call(message, 'min_create_revision') &&
        (typeof message.min_create_revision === 'object'
          ? message.min_create_revision.low || message.min_create_revision.high
          : message.min_create_revision !== 0)
      )
        writer.uint32(96).int64(message.min_create_revision)
      if (
        message.max_create_revision != null &&
        $Object.hasOwnProperty.call(message, 'max_create_revision') &&
        (typeof message.max_create_revision === 'object'
          ? message.max_create_revision.low || message.max_create_revision.high
          : message.max_create_revision !== 0)
      )
        writer.uint32(104).int64(message.max_create_revision)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    RangeRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.RangeRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.range_end = value
            else delete message.range_end
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.limit = value
            else delete message.limit
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.revision = value
            else delete message.revision
            continue
          }
          case 5: {
            if (wireType !== 0) break
            if ((value = reader.int32())) message.sort_order = value
            else delete message.sort_order
            continue
          }
          case 6: {
            if (wireType !== 0) break
            if ((value = reader.int32())) message.sort_target = value
            else delete message.sort_target
            continue
          }
          case 7: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.serializable = value
            else delete message.serializable
            continue
          }
          case 8: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.keys_only = value
            else delete message.keys_only
            continue
          }
          case 9: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.count_only = value
            else delete message.count_only
            continue
          }
          case 10: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.min_mod_revision = value
            else delete message.min_mod_revision
            continue
          }
          case 11: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.max_mod_revision = value
            else delete message.max_mod_revision
            continue
          }
          case 12: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.min_create_revision = value
            else delete message.min_create_revision
            continue
          }
          case 13: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.max_create_revision = value
            else delete message.max_create_revision
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    RangeRequest.SortOrder = (function () {
      const valuesById = $Object.create(null),
        values = $Object.create(valuesById)
      values[(valuesById[0] = 'NONE')] = 0
      values[(valuesById[1] = 'ASCEND')] = 1
      values[(valuesById[2] = 'DESCEND')] = 2
      return values
    })()

    RangeRequest.SortTarget = (function () {
      const valuesById = $Object.create(null),
        values = $Object.create(valuesById)
      values[(valuesById[0] = 'KEY')] = 0
      values[(valuesById[1] = 'VERSION')] = 1
      values[(valuesById[2] = 'CREATE')] = 2
      values[(valuesById[3] = 'MOD')] = 3
      values[(valuesById[4] = 'VALUE')] = 4
      return values
    })()

    return RangeRequest
  })()

  etcdserverpb.RangeResponse = (function () {
    const RangeResponse = function (properties) {
      this.kvs = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    RangeResponse.prototype.header = null
    RangeResponse.prototype.kvs = $util.emptyArray
    RangeResponse.prototype.more = false
    RangeResponse.prototype.count = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    RangeResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.kvs != null && message.kvs.length)
        for (let i = 0; i < message.kvs.length; ++i)
          $root.mvccpb.KeyValue.encode(
            message.kvs[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (
        message.more != null &&
        $Object.hasOwnProperty.call(message, 'more') &&
        message.more !== false
      )
        writer.uint32(24).bool(message.more)
      if (
        message.count != null &&
        $Object.hasOwnProperty.call(message, 'count') &&
        (typeof message.count === 'object'
          ? message.count.low || message.count.high
          : message.count !== 0)
      )
        writer.uint32(32).int64(message.count)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    RangeResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.RangeResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.kvs && message.kvs.length)) message.kvs = []
            message.kvs.push(
              $root.mvccpb.KeyValue.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.more = value
            else delete message.more
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.count = value
            else delete message.count
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return RangeResponse
  })()

  etcdserverpb.RangeStreamResponse = (function () {
    const RangeStreamResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    RangeStreamResponse.prototype.range_response = null

    RangeStreamResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.range_response != null && $Object.hasOwnProperty.call(message, 'range_response'))
        $root.etcdserverpb.RangeResponse.encode(
          message.range_response,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    RangeStreamResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.RangeStreamResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.range_response = $root.etcdserverpb.RangeResponse.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.range_response,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return RangeStreamResponse
  })()

  etcdserverpb.PutRequest = (function () {
    const PutRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    PutRequest.prototype.key = $util.newBuffer([])
    PutRequest.prototype.value = $util.newBuffer([])
    PutRequest.prototype.lease = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    PutRequest.prototype.prev_kv = false
    PutRequest.prototype.ignore_value = false
    PutRequest.prototype.ignore_lease = false

    PutRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(10).bytes(message.key)
      if (
        message.value != null &&
        $Object.hasOwnProperty.call(message, 'value') &&
        message.value.length
      )
        writer.uint32(18).bytes(message.value)
      if (
        message.lease != null &&
        $Object.hasOwnProperty.call(message, 'lease') &&
        (typeof message.lease === 'object'
          ? message.lease.low || message.lease.high
          : message.lease !== 0)
      )
        writer.uint32(24).int64(message.lease)
      if (
        message.prev_kv != null &&
        $Object.hasOwnProperty.call(message, 'prev_kv') &&
        message.prev_kv !== false
      )
        writer.uint32(32).bool(message.prev_kv)
      if (
        message.ignore_value != null &&
        $Object.hasOwnProperty.call(message, 'ignore_value') &&
        message.ignore_value !== false
      )
        writer.uint32(40).bool(message.ignore_value)
      if (
        message.ignore_lease != null &&
        $Object.hasOwnProperty.call(message, 'ignore_lease') &&
        message.ignore_lease !== false
      )
        writer.uint32(48).bool(message.ignore_lease)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    PutRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.PutRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.value = value
            else delete message.value
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.lease = value
            else delete message.lease
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.prev_kv = value
            else delete message.prev_kv
            continue
          }
          case 5: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.ignore_value = value
            else delete message.ignore_value
            continue
          }
          case 6: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.ignore_lease = value
            else delete message.ignore_lease
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return PutRequest
  })()

  etcdserverpb.PutResponse = (function () {
    const PutResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    PutResponse.prototype.header = null
    PutResponse.prototype.prev_kv = null

    PutResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.prev_kv != null && $Object.hasOwnProperty.call(message, 'prev_kv'))
        $root.mvccpb.KeyValue.encode(message.prev_kv, writer.uint32(18).fork(), _depth + 1).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    PutResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.PutResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            message.prev_kv = $root.mvccpb.KeyValue.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.prev_kv,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return PutResponse
  })()

  etcdserverpb.DeleteRangeRequest = (function () {
    const DeleteRangeRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    DeleteRangeRequest.prototype.key = $util.newBuffer([])
    DeleteRangeRequest.prototype.range_end = $util.newBuffer([])
    DeleteRangeRequest.prototype.prev_kv = false

    DeleteRangeRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(10).bytes(message.key)
      if (
        message.range_end != null &&
        $Object.hasOwnProperty.call(message, 'range_end') &&
        message.range_end.length
      )
        writer.uint32(18).bytes(message.range_end)
      if (
        message.prev_kv != null &&
        $Object.hasOwnProperty.call(message, 'prev_kv') &&
        message.prev_kv !== false
      )
        writer.uint32(24).bool(message.prev_kv)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    DeleteRangeRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.DeleteRangeRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.range_end = value
            else delete message.range_end
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.prev_kv = value
            else delete message.prev_kv
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return DeleteRangeRequest
  })()

  etcdserverpb.DeleteRangeResponse = (function () {
    const DeleteRangeResponse = function (properties) {
      this.prev_kvs = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    DeleteRangeResponse.prototype.header = null
    DeleteRangeResponse.prototype.deleted = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    DeleteRangeResponse.prototype.prev_kvs = $util.emptyArray

    DeleteRangeResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.deleted != null &&
        $Object.hasOwnProperty.call(message, 'deleted') &&
        (typeof message.deleted === 'object'
          ? message.deleted.low || message.deleted.high
          : message.deleted !== 0)
      )
        writer.uint32(16).int64(message.deleted)
      if (message.prev_kvs != null && message.prev_kvs.length)
        for (let i = 0; i < message.prev_kvs.length; ++i)
          $root.mvccpb.KeyValue.encode(
            message.prev_kvs[i],
            writer.uint32(26).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    DeleteRangeResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.DeleteRangeResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.deleted = value
            else delete message.deleted
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if (!(message.prev_kvs && message.prev_kvs.length)) message.prev_kvs = []
            message.prev_kvs.push(
              $root.mvccpb.KeyValue.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return DeleteRangeResponse
  })()

  etcdserverpb.RequestOp = (function () {
    const RequestOp = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    RequestOp.prototype.request_range = null
    RequestOp.prototype.request_put = null
    RequestOp.prototype.request_delete_range = null
    RequestOp.prototype.request_txn = null

    let $oneOfFields

    $Object.defineProperty(RequestOp.prototype, 'request', {
      get: $util.oneOfGetter(
        ($oneOfFields = ['request_range', 'request_put', 'request_delete_range', 'request_txn']),
      ),
      set: $util.oneOfSetter($oneOfFields),
    })

    RequestOp.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.request_range != null && $Object.hasOwnProperty.call(message, 'request_range'))
        $root.etcdserverpb.RangeRequest.encode(
          message.request_range,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.request_put != null && $Object.hasOwnProperty.call(message, 'request_put'))
        $root.etcdserverpb.PutRequest.encode(
          message.request_put,
          writer.uint32(18).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.request_delete_range != null &&
        $Object.hasOwnProperty.call(message, 'request_delete_range')
      )
        $root.etcdserverpb.DeleteRangeRequest.encode(
          message.request_delete_range,
          writer.uint32(26).fork(),
          _depth + 1,
        ).ldelim()
      if (message.request_txn != null && $Object.hasOwnProperty.call(message, 'request_txn'))
        $root.etcdserverpb.TxnRequest.encode(
          message.request_txn,
          writer.uint32(34).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    RequestOp.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.RequestOp()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.request_range = $root.etcdserverpb.RangeRequest.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.request_range,
            )
            message.request = 'request_range'
            continue
          }
          case 2: {
            if (wireType !== 2) break
            message.request_put = $root.etcdserverpb.PutRequest.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.request_put,
            )
            message.request = 'request_put'
            continue
          }
          case 3: {
            if (wireType !== 2) break
            message.request_delete_range = $root.etcdserverpb.DeleteRangeRequest.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.request_delete_range,
            )
            message.request = 'request_delete_range'
            continue
          }
          case 4: {
            if (wireType !== 2) break
            message.request_txn = $root.etcdserverpb.TxnRequest.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.request_txn,
            )
            message.request = 'request_txn'
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return RequestOp
  })()

  etcdserverpb.ResponseOp = (function () {
    const ResponseOp = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ResponseOp.prototype.response_range = null
    ResponseOp.prototype.response_put = null
    ResponseOp.prototype.response_delete_range = null
    ResponseOp.prototype.response_txn = null

    let $oneOfFields

    $Object.defineProperty(ResponseOp.prototype, 'response', {
      get: $util.oneOfGetter(
        ($oneOfFields = [
          'response_range',
          'response_put',
          'response_delete_range',
          'response_txn',
        ]),
      ),
      set: $util.oneOfSetter($oneOfFields),
    })

    ResponseOp.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.response_range != null && $Object.hasOwnProperty.call(message, 'response_range'))
        $root.etcdserverpb.RangeResponse.encode(
          message.response_range,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.response_put != null && $Object.hasOwnProperty.call(message, 'response_put'))
        $root.etcdserverpb.PutResponse.encode(
          message.response_put,
          writer.uint32(18).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.response_delete_range != null &&
        $Object.hasOwnProperty.call(message, 'response_delete_range')
      )
        $root.etcdserverpb.DeleteRangeResponse.encode(
          message.response_delete_range,
          writer.uint32(26).fork(),
          _depth + 1,
        ).ldelim()
      if (message.response_txn != null && $Object.hasOwnProperty.call(message, 'response_txn'))
        $root.etcdserverpb.TxnResponse.encode(
          message.response_txn,
          writer.uint32(34).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ResponseOp.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.ResponseOp()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.response_range = $root.etcdserverpb.RangeResponse.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.response_range,
            )
            message.response = 'response_range'
            continue
          }
          case 2: {
            if (wireType !== 2) break
            message.response_put = $root.etcdserverpb.PutResponse.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.response_put,
            )
            message.response = 'response_put'
            continue
          }
          case 3: {
            if (wireType !== 2) break
            message.response_delete_range = $root.etcdserverpb.DeleteRangeResponse.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.response_delete_range,
            )
            message.response = 'response_delete_range'
            continue
          }
          case 4: {
            if (wireType !== 2) break
            message.response_txn = $root.etcdserverpb.TxnResponse.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.response_txn,
            )
            message.response = 'response_txn'
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ResponseOp
  })()

  etcdserverpb.Compare = (function () {
    const Compare = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    Compare.prototype.result = 0
    Compare.prototype.target = 0
    Compare.prototype.key = $util.newBuffer([])
    Compare.prototype.version = null
    Compare.prototype.create_revision = null
    Compare.prototype.mod_revision = null
    Compare.prototype.value = null
    Compare.prototype.lease = null
    Compare.prototype.range_end = $util.newBuffer([])

    let $oneOfFields

    $Object.defineProperty(Compare.prototype, 'target_union', {
      get: $util.oneOfGetter(
        ($oneOfFields = ['version', 'create_revision', 'mod_revision', 'value', 'lease']),
      ),
      set: $util.oneOfSetter($oneOfFields),
    })

    Compare.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.result != null &&
        $Object.hasOwnProperty.call(message, 'result') &&
        message.result !== 0
      )
        writer.uint32(8).int32(message.result)
      if (
        message.target != null &&
        $Object.hasOwnProperty.call(message, 'target') &&
        message.target !== 0
      )
        writer.uint32(16).int32(message.target)
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(26).bytes(message.key)
      if (message.version != null && $Object.hasOwnProperty.call(message, 'version'))
        writer.uint32(32).int64(message.version)
      if (
        message.create_revision != null &&
        $Object.hasOwnProperty.call(message, 'create_revision')
      )
        writer.uint32(40).int64(message.create_revision)
      if (message.mod_revision != null && $Object.hasOwnProperty.call(message, 'mod_revision'))
        writer.uint32(48).int64(message.mod_revision)
      if (message.value != null && $Object.hasOwnProperty.call(message, 'value'))
        writer.uint32(58).bytes(message.value)
      if (message.lease != null && $Object.hasOwnProperty.call(message, 'lease'))
        writer.uint32(64).int64(message.lease)
      if (
        message.range_end != null &&
        $Object.hasOwnProperty.call(message, 'range_end') &&
        message.range_end.length
      )
        writer.uint32(514).bytes(message.range_end)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    Compare.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.Compare()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if ((value = reader.int32())) message.result = value
            else delete message.result
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.int32())) message.target = value
            else delete message.target
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 4: {
            if (wireType !== 0) break
            message.version = reader.int64()
            message.target_union = 'version'
            continue
          }
          case 5: {
            if (wireType !== 0) break
            message.create_revision = reader.int64()
            message.target_union = 'create_revision'
            continue
          }
          case 6: {
            if (wireType !== 0) break
            message.mod_revision = reader.int64()
            message.target_union = 'mod_revision'
            continue
          }
          case 7: {
            if (wireType !== 2) break
            message.value = reader.bytes()
            message.target_union = 'value'
            continue
          }
          case 8: {
            if (wireType !== 0) break
            message.lease = reader.int64()
            message.target_union = 'lease'
            continue
          }
          case 64: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.range_end = value
            else delete message.range_end
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    Compare.CompareResult = (function () {
      const valuesById = $Object.create(null),
        values = $Object.create(valuesById)
      values[(valuesById[0] = 'EQUAL')] = 0
      values[(valuesById[1] = 'GREATER')] = 1
      values[(valuesById[2] = 'LESS')] = 2
      values[(valuesById[3] = 'NOT_EQUAL')] = 3
      return values
    })()

    Compare.CompareTarget = (function () {
      const valuesById = $Object.create(null),
        values = $Object.create(valuesById)
      values[(valuesById[0] = 'VERSION')] = 0
      values[(valuesById[1] = 'CREATE')] = 1
      values[(valuesById[2] = 'MOD')] = 2
      values[(valuesById[3] = 'VALUE')] = 3
      values[(valuesById[4] = 'LEASE')] = 4
      return values
    })()

    return Compare
  })()

  etcdserverpb.TxnRequest = (function () {
    const TxnRequest = function (properties) {
      this.compare = []
      this.success = []
      this.failure = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    TxnRequest.prototype.compare = $util.emptyArray
    TxnRequest.prototype.success = $util.emptyArray
    TxnRequest.prototype.failure = $util.emptyArray

    TxnRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.compare != null && message.compare.length)
        for (let i = 0; i < message.compare.length; ++i)
          $root.etcdserverpb.Compare.encode(
            message.compare[i],
            writer.uint32(10).fork(),
            _depth + 1,
          ).ldelim()
      if (message.success != null && message.success.length)
        for (let i = 0; i < message.success.length; ++i)
          $root.etcdserverpb.RequestOp.encode(
            message.success[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (message.failure != null && message.failure.length)
        for (let i = 0; i < message.failure.length; ++i)
          $root.etcdserverpb.RequestOp.encode(
            message.failure[i],
            writer.uint32(26).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    TxnRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.TxnRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if (!(message.compare && message.compare.length)) message.compare = []
            message.compare.push(
              $root.etcdserverpb.Compare.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.success && message.success.length)) message.success = []
            message.success.push(
              $root.etcdserverpb.RequestOp.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if (!(message.failure && message.failure.length)) message.failure = []
            message.failure.push(
              $root.etcdserverpb.RequestOp.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return TxnRequest
  })()

  etcdserverpb.TxnResponse = (function () {
    const TxnResponse = function (properties) {
      this.responses = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    TxnResponse.prototype.header = null
    TxnResponse.prototype.succeeded = false
    TxnResponse.prototype.responses = $util.emptyArray

    TxnResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.succeeded != null &&
        $Object.hasOwnProperty.call(message, 'succeeded') &&
        message.succeeded !== false
      )
        writer.uint32(16).bool(message.succeeded)
      if (message.responses != null && message.responses.length)
        for (let i = 0; i < message.responses.length; ++i)
          $root.etcdserverpb.ResponseOp.encode(
            message.responses[i],
            writer.uint32(26).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    TxnResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.TxnResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.succeeded = value
            else delete message.succeeded
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if (!(message.responses && message.responses.length)) message.responses = []
            message.responses.push(
              $root.etcdserverpb.ResponseOp.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return TxnResponse
  })()

  etcdserverpb.CompactionRequest = (function () {
    const CompactionRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    CompactionRequest.prototype.revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    CompactionRequest.prototype.physical = false

    CompactionRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.revision != null &&
        $Object.hasOwnProperty.call(message, 'revision') &&
        (typeof message.revision === 'object'
          ? message.revision.low || message.revision.high
          : message.revision !== 0)
      )
        writer.uint32(8).int64(message.revision)
      if (
        message.physical != null &&
        $Object.hasOwnProperty.call(message, 'physical') &&
        message.physical !== false
      )
        writer.uint32(16).bool(message.physical)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    CompactionRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.CompactionRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.revision = value
            else delete message.revision
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.physical = value
            else delete message.physical
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return CompactionRequest
  })()

  etcdserverpb.CompactionResponse = (function () {
    const CompactionResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    CompactionResponse.prototype.header = null

    CompactionResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    CompactionResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.CompactionResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return CompactionResponse
  })()

  etcdserverpb.WatchRequest = (function () {
    const WatchRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    WatchRequest.prototype.create_request = null
    WatchRequest.prototype.cancel_request = null
    WatchRequest.prototype.progress_request = null

    let $oneOfFields

    $Object.defineProperty(WatchRequest.prototype, 'request_union', {
      get: $util.oneOfGetter(
        ($oneOfFields = ['create_request', 'cancel_request', 'progress_request']),
      ),
      set: $util.oneOfSetter($oneOfFields),
    })

    WatchRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.create_request != null && $Object.hasOwnProperty.call(message, 'create_request'))
        $root.etcdserverpb.WatchCreateRequest.encode(
          message.create_request,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.cancel_request != null && $Object.hasOwnProperty.call(message, 'cancel_request'))
        $root.etcdserverpb.WatchCancelRequest.encode(
          message.cancel_request,
          writer.uint32(18).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.progress_request != null &&
        $Object.hasOwnProperty.call(message, 'progress_request')
      )
        $root.etcdserverpb.WatchProgressRequest.encode(
          message.progress_request,
          writer.uint32(26).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    WatchRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.WatchRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.create_request = $root.etcdserverpb.WatchCreateRequest.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.create_request,
            )
            message.request_union = 'create_request'
            continue
          }
          case 2: {
            if (wireType !== 2) break
            message.cancel_request = $root.etcdserverpb.WatchCancelRequest.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.cancel_request,
            )
            message.request_union = 'cancel_request'
            continue
          }
          case 3: {
            if (wireType !== 2) break
            message.progress_request = $root.etcdserverpb.WatchProgressRequest.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.progress_request,
            )
            message.request_union = 'progress_request'
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return WatchRequest
  })()

  etcdserverpb.WatchCreateRequest = (function () {
    const WatchCreateRequest = function (properties) {
      this.filters = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    WatchCreateRequest.prototype.key = $util.newBuffer([])
    WatchCreateRequest.prototype.range_end = $util.newBuffer([])
    WatchCreateRequest.prototype.start_revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    WatchCreateRequest.prototype.progress_notify = false
    WatchCreateRequest.prototype.filters = $util.emptyArray
    WatchCreateRequest.prototype.prev_kv = false
    WatchCreateRequest.prototype.watch_id = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    WatchCreateRequest.prototype.fragment = false

    WatchCreateRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(10).bytes(message.key)
      if (
        message.range_end != null &&
        $Object.hasOwnProperty.call(message, 'range_end') &&
        message.range_end.length
      )
        writer.uint32(18).bytes(message.range_end)
      if (
        message.start_revision != null &&
        $Object.hasOwnProperty.call(message, 'start_revision') &&
        (typeof message.start_revision === 'object'
          ? message.start_revision.low || message.start_revision.high
          : message.start_revision !== 0)
      )
        writer.uint32(24).int64(message.start_revision)
      if (
        message.progress_notify != null &&
        $Object.hasOwnProperty.call(message, 'progress_notify') &&
        message.progress_notify !== false
      )
        writer.uint32(32).bool(message.progress_notify)
      if (message.filters != null && message.filters.length)
        writer.uint32(42).int32s(message.filters)
      if (
        message.prev_kv != null &&
        $Object.hasOwnProperty.call(message, 'prev_kv') &&
        message.prev_kv !== false
      )
        writer.uint32(48).bool(message.prev_kv)
      if (
        message.watch_id != null &&
        $Object.hasOwnProperty.call(message, 'watch_id') &&
        (typeof message.watch_id === 'object'
          ? message.watch_id.low || message.watch_id.high
          : message.watch_id !== 0)
      )
        writer.uint32(56).int64(message.watch_id)
      if (
        message.fragment != null &&
        $Object.hasOwnProperty.call(message, 'fragment') &&
        message.fragment !== false
      )
        writer.uint32(64).bool(message.fragment)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    WatchCreateRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.WatchCreateRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.range_end = value
            else delete message.range_end
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.start_revision = value
            else delete message.start_revision
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.progress_notify = value
            else delete message.progress_notify
            continue
          }
          case 5: {
            if (wireType === 2) {
              if (!(message.filters && message.filters.length)) message.filters = []
              reader.int32s(message.filters)
              continue
            }
            if (wireType !== 0) break
            if (!(message.filters && message.filters.length)) message.filters = []
            message.filters.push(reader.int32())
            continue
          }
          case 6: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.prev_kv = value
            else delete message.prev_kv
            continue
          }
          case 7: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.watch_id = value
            else delete message.watch_id
            continue
          }
          case 8: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.fragment = value
            else delete message.fragment
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    WatchCreateRequest.FilterType = (function () {
      const valuesById = $Object.create(null),
        values = $Object.create(valuesById)
      values[(valuesById[0] = 'NOPUT')] = 0
      values[(valuesById[1] = 'NODELETE')] = 1
      return values
    })()

    return WatchCreateRequest
  })()

  etcdserverpb.WatchCancelRequest = (function () {
    const WatchCancelRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    WatchCancelRequest.prototype.watch_id = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    WatchCancelRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.watch_id != null &&
        $Object.hasOwnProperty.call(message, 'watch_id') &&
        (typeof message.watch_id === 'object'
          ? message.watch_id.low || message.watch_id.high
          : message.watch_id !== 0)
      )
        writer.uint32(8).int64(message.watch_id)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    WatchCancelRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.WatchCancelRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.watch_id = value
            else delete message.watch_id
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return WatchCancelRequest
  })()

  etcdserverpb.WatchProgressRequest = (function () {
    const WatchProgressRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    WatchProgressRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    WatchProgressRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.WatchProgressRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return WatchProgressRequest
  })()

  etcdserverpb.WatchResponse = (function () {
    const WatchResponse = function (properties) {
      this.events = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    WatchResponse.prototype.header = null
    WatchResponse.prototype.watch_id = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    WatchResponse.prototype.created = false
    WatchResponse.prototype.canceled = false
    WatchResponse.prototype.compact_revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    WatchResponse.prototype.cancel_reason = ''
    WatchResponse.prototype.fragment = false
    WatchResponse.prototype.events = $util.emptyArray

    WatchResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.watch_id != null &&
        $Object.hasOwnProperty.call(message, 'watch_id') &&
        (typeof message.watch_id === 'object'
          ? message.watch_id.low || message.watch_id.high
          : message.watch_id !== 0)
      )
        writer.uint32(16).int64(message.watch_id)
      if (
        message.created != null &&
        $Object.hasOwnProperty.call(message, 'created') &&
        message.created !== false
      )
        writer.uint32(24).bool(message.created)
      if (
        message.canceled != null &&
        $Object.hasOwnProperty.call(message, 'canceled') &&
        message.canceled !== false
      )
        writer.uint32(32).bool(message.canceled)
      if (
        message.compact_revision != null &&
        $Object.hasOwnProperty.call(message, 'compact_revision') &&
        (typeof message.compact_revision === 'object'
          ? message.compact_revision.low || message.compact_revision.high
          : message.compact_revision !== 0)
      )
        writer.uint32(40).int64(message.compact_revision)
      if (
        message.cancel_reason != null &&
        $Object.hasOwnProperty.call(message, 'cancel_reason') &&
        message.cancel_reason !== ''
      )
        writer.uint32(50).string(message.cancel_reason)
      if (
        message.fragment != null &&
        $Object.hasOwnProperty.call(message, 'fragment') &&
        message.fragment !== false
      )
        writer.uint32(56).bool(message.fragment)
      if (message.events != null && message.events.length)
        for (let i = 0; i < message.events.length; ++i)
          $root.mvccpb.Event.encode(
            message.events[i],
            writer.uint32(90).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    WatchResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.WatchResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.watch_id = value
            else delete message.watch_id
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.created = value
            else delete message.created
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.canceled = value
            else delete message.canceled
            continue
          }
          case 5: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.compact_revision = value
            else delete message.compact_revision
            continue
          }
          case 6: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.cancel_reason = value
            else delete message.cancel_reason
            continue
          }
          case 7: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.fragment = value
            else delete message.fragment
            continue
          }
          case 11: {
            if (wireType !== 2) break
            if (!(message.events && message.events.length)) message.events = []
            message.events.push(
              $root.mvccpb.Event.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return WatchResponse
  })()

  etcdserverpb.LeaseGrantRequest = (function () {
    const LeaseGrantRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseGrantRequest.prototype.TTL = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    LeaseGrantRequest.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    LeaseGrantRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.TTL != null &&
        $Object.hasOwnProperty.call(message, 'TTL') &&
        (typeof message.TTL === 'object' ? message.TTL.low || message.TTL.high : message.TTL !== 0)
      )
        writer.uint32(8).int64(message.TTL)
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(16).int64(message.ID)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseGrantRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseGrantRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.TTL = value
            else delete message.TTL
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseGrantRequest
  })()

  etcdserverpb.LeaseGrantResponse = (function () {
    const LeaseGrantResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseGrantResponse.prototype.header = null
    LeaseGrantResponse.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    LeaseGrantResponse.prototype.TTL = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    LeaseGrantResponse.prototype.error = ''

    LeaseGrantResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(16).int64(message.ID)
      if (
        message.TTL != null &&
        $Object.hasOwnProperty.call(message, 'TTL') &&
        (typeof message.TTL === 'object' ? message.TTL.low || message.TTL.high : message.TTL !== 0)
      )
        writer.uint32(24).int64(message.TTL)
      if (
        message.error != null &&
        $Object.hasOwnProperty.call(message, 'error') &&
        message.error !== ''
      )
        writer.uint32(34).string(message.error)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseGrantResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseGrantResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.TTL = value
            else delete message.TTL
            continue
          }
          case 4: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.error = value
            else delete message.error
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseGrantResponse
  })()

  etcdserverpb.LeaseRevokeRequest = (function () {
    const LeaseRevokeRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseRevokeRequest.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    LeaseRevokeRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(8).int64(message.ID)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseRevokeRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseRevokeRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseRevokeRequest
  })()

  etcdserverpb.LeaseRevokeResponse = (function () {
    const LeaseRevokeResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseRevokeResponse.prototype.header = null

    LeaseRevokeResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseRevokeResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseRevokeResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseRevokeResponse
  })()

  etcdserverpb.LeaseKeepAliveRequest = (function () {
    const LeaseKeepAliveRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseKeepAliveRequest.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    LeaseKeepAliveRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(8).int64(message.ID)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseKeepAliveRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseKeepAliveRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseKeepAliveRequest
  })()

  etcdserverpb.LeaseKeepAliveResponse = (function () {
    const LeaseKeepAliveResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseKeepAliveResponse.prototype.header = null
    LeaseKeepAliveResponse.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    LeaseKeepAliveResponse.prototype.TTL = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    LeaseKeepAliveResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(16).int64(message.ID)
      if (
        message.TTL != null &&
        $Object.hasOwnProperty.call(message, 'TTL') &&
        (typeof message.TTL === 'object' ? message.TTL.low || message.TTL.high : message.TTL !== 0)
      )
        writer.uint32(24).int64(message.TTL)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseKeepAliveResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseKeepAliveResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.TTL = value
            else delete message.TTL
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseKeepAliveResponse
  })()

  etcdserverpb.LeaseTimeToLiveRequest = (function () {
    const LeaseTimeToLiveRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseTimeToLiveRequest.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    LeaseTimeToLiveRequest.prototype.keys = false

    LeaseTimeToLiveRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(8).int64(message.ID)
      if (
        message.keys != null &&
        $Object.hasOwnProperty.call(message, 'keys') &&
        message.keys !== false
      )
        writer.uint32(16).bool(message.keys)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseTimeToLiveRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseTimeToLiveRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.keys = value
            else delete message.keys
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseTimeToLiveRequest
  })()

  etcdserverpb.LeaseTimeToLiveResponse = (function () {
    const LeaseTimeToLiveResponse = function (properties) {
      this.keys = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseTimeToLiveResponse.prototype.header = null
    LeaseTimeToLiveResponse.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    LeaseTimeToLiveResponse.prototype.TTL = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    LeaseTimeToLiveResponse.prototype.grantedTTL = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    LeaseTimeToLiveResponse.prototype.keys = $util.emptyArray

    LeaseTimeToLiveResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(16).int64(message.ID)
      if (
        message.TTL != null &&
        $Object.hasOwnProperty.call(message, 'TTL') &&
        (typeof message.TTL === 'object' ? message.TTL.low || message.TTL.high : message.TTL !== 0)
      )
        writer.uint32(24).int64(message.TTL)
      if (
        message.grantedTTL != null &&
        $Object.hasOwnProperty.call(message, 'grantedTTL') &&
        (typeof message.grantedTTL === 'object'
          ? message.grantedTTL.low || message.grantedTTL.high
          : message.grantedTTL !== 0)
      )
        writer.uint32(32).int64(message.grantedTTL)
      if (message.keys != null && message.keys.length)
        for (let i = 0; i < message.keys.length; ++i) writer.uint32(42).bytes(message.keys[i])
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseTimeToLiveResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseTimeToLiveResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.TTL = value
            else delete message.TTL
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.grantedTTL = value
            else delete message.grantedTTL
            continue
          }
          case 5: {
            if (wireType !== 2) break
            if (!(message.keys && message.keys.length)) message.keys = []
            message.keys.push(reader.bytes())
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseTimeToLiveResponse
  })()

  etcdserverpb.LeaseLeasesRequest = (function () {
    const LeaseLeasesRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseLeasesRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseLeasesRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseLeasesRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseLeasesRequest
  })()

  etcdserverpb.LeaseStatus = (function () {
    const LeaseStatus = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseStatus.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    LeaseStatus.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(8).int64(message.ID)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseStatus.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseStatus()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseStatus
  })()

  etcdserverpb.LeaseLeasesResponse = (function () {
    const LeaseLeasesResponse = function (properties) {
      this.leases = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseLeasesResponse.prototype.header = null
    LeaseLeasesResponse.prototype.leases = $util.emptyArray

    LeaseLeasesResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.leases != null && message.leases.length)
        for (let i = 0; i < message.leases.length; ++i)
          $root.etcdserverpb.LeaseStatus.encode(
            message.leases[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseLeasesResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseLeasesResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.leases && message.leases.length)) message.leases = []
            message.leases.push(
              $root.etcdserverpb.LeaseStatus.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseLeasesResponse
  })()

  etcdserverpb.LeaseCheckpoint = (function () {
    const LeaseCheckpoint = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseCheckpoint.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    LeaseCheckpoint.prototype.remaining_TTL = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    LeaseCheckpoint.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(8).int64(message.ID)
      if (
        message.remaining_TTL != null &&
        $Object.hasOwnProperty.call(message, 'remaining_TTL') &&
        (typeof message.remaining_TTL === 'object'
          ? message.remaining_TTL.low || message.remaining_TTL.high
          : message.remaining_TTL !== 0)
      )
        writer.uint32(16).int64(message.remaining_TTL)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseCheckpoint.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseCheckpoint()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.remaining_TTL = value
            else delete message.remaining_TTL
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseCheckpoint
  })()

  etcdserverpb.LeaseCheckpointRequest = (function () {
    const LeaseCheckpointRequest = function (properties) {
      this.checkpoints = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseCheckpointRequest.prototype.checkpoints = $util.emptyArray

    LeaseCheckpointRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.checkpoints != null && message.checkpoints.length)
        for (let i = 0; i < message.checkpoints.length; ++i)
          $root.etcdserverpb.LeaseCheckpoint.encode(
            message.checkpoints[i],
            writer.uint32(10).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseCheckpointRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseCheckpointRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if (!(message.checkpoints && message.checkpoints.length)) message.checkpoints = []
            message.checkpoints.push(
              $root.etcdserverpb.LeaseCheckpoint.decode(
                reader,
                reader.size(),
                $undefined,
                _depth + 1,
              ),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseCheckpointRequest
  })()

  etcdserverpb.LeaseCheckpointResponse = (function () {
    const LeaseCheckpointResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaseCheckpointResponse.prototype.header = null

    LeaseCheckpointResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaseCheckpointResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.LeaseCheckpointResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaseCheckpointResponse
  })()

  etcdserverpb.Member = (function () {
    const Member = function (properties) {
      this.peerURLs = []
      this.clientURLs = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    Member.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    Member.prototype.name = ''
    Member.prototype.peerURLs = $util.emptyArray
    Member.prototype.clientURLs = $util.emptyArray
    Member.prototype.isLearner = false

    Member.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(8).uint64(message.ID)
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name !== ''
      )
        writer.uint32(18).string(message.name)
      if (message.peerURLs != null && message.peerURLs.length)
        for (let i = 0; i < message.peerURLs.length; ++i)
          writer.uint32(26).string(message.peerURLs[i])
      if (message.clientURLs != null && message.clientURLs.length)
        for (let i = 0; i < message.clientURLs.length; ++i)
          writer.uint32(34).string(message.clientURLs[i])
      if (
        message.isLearner != null &&
        $Object.hasOwnProperty.call(message, 'isLearner') &&
        message.isLearner !== false
      )
        writer.uint32(40).bool(message.isLearner)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    Member.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.Member()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.name = value
            else delete message.name
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if (!(message.peerURLs && message.peerURLs.length)) message.peerURLs = []
            message.peerURLs.push(reader.stringVerify())
            continue
          }
          case 4: {
            if (wireType !== 2) break
            if (!(message.clientURLs && message.clientURLs.length)) message.clientURLs = []
            message.clientURLs.push(reader.stringVerify())
            continue
          }
          case 5: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.isLearner = value
            else delete message.isLearner
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return Member
  })()

  etcdserverpb.MemberAddRequest = (function () {
    const MemberAddRequest = function (properties) {
      this.peerURLs = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MemberAddRequest.prototype.peerURLs = $util.emptyArray
    MemberAddRequest.prototype.isLearner = false

    MemberAddRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.peerURLs != null && message.peerURLs.length)
        for (let i = 0; i < message.peerURLs.length; ++i)
          writer.uint32(10).string(message.peerURLs[i])
      if (
        message.isLearner != null &&
        $Object.hasOwnProperty.call(message, 'isLearner') &&
        message.isLearner !== false
      )
        writer.uint32(16).bool(message.isLearner)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MemberAddRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MemberAddRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if (!(message.peerURLs && message.peerURLs.length)) message.peerURLs = []
            message.peerURLs.push(reader.stringVerify())
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.isLearner = value
            else delete message.isLearner
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MemberAddRequest
  })()

  etcdserverpb.MemberAddResponse = (function () {
    const MemberAddResponse = function (properties) {
      this.members = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MemberAddResponse.prototype.header = null
    MemberAddResponse.prototype.member = null
    MemberAddResponse.prototype.members = $util.emptyArray

    MemberAddResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.member != null && $Object.hasOwnProperty.call(message, 'member'))
        $root.etcdserverpb.Member.encode(
          message.member,
          writer.uint32(18).fork(),
          _depth + 1,
        ).ldelim()
      if (message.members != null && message.members.length)
        for (let i = 0; i < message.members.length; ++i)
          $root.etcdserverpb.Member.encode(
            message.members[i],
            writer.uint32(26).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MemberAddResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MemberAddResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            message.member = $root.etcdserverpb.Member.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.member,
            )
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if (!(message.members && message.members.length)) message.members = []
            message.members.push(
              $root.etcdserverpb.Member.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MemberAddResponse
  })()

  etcdserverpb.MemberRemoveRequest = (function () {
    const MemberRemoveRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MemberRemoveRequest.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, true) : 0

    MemberRemoveRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(8).uint64(message.ID)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MemberRemoveRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MemberRemoveRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MemberRemoveRequest
  })()

  etcdserverpb.MemberRemoveResponse = (function () {
    const MemberRemoveResponse = function (properties) {
      this.members = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MemberRemoveResponse.prototype.header = null
    MemberRemoveResponse.prototype.members = $util.emptyArray

    MemberRemoveResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.members != null && message.members.length)
        for (let i = 0; i < message.members.length; ++i)
          $root.etcdserverpb.Member.encode(
            message.members[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MemberRemoveResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MemberRemoveResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.members && message.members.length)) message.members = []
            message.members.push(
              $root.etcdserverpb.Member.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MemberRemoveResponse
  })()

  etcdserverpb.MemberUpdateRequest = (function () {
    const MemberUpdateRequest = function (properties) {
      this.peerURLs = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MemberUpdateRequest.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    MemberUpdateRequest.prototype.peerURLs = $util.emptyArray

    MemberUpdateRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(8).uint64(message.ID)
      if (message.peerURLs != null && message.peerURLs.length)
        for (let i = 0; i < message.peerURLs.length; ++i)
          writer.uint32(18).string(message.peerURLs[i])
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MemberUpdateRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MemberUpdateRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.peerURLs && message.peerURLs.length)) message.peerURLs = []
            message.peerURLs.push(reader.stringVerify())
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MemberUpdateRequest
  })()

  etcdserverpb.MemberUpdateResponse = (function () {
    const MemberUpdateResponse = function (properties) {
      this.members = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MemberUpdateResponse.prototype.header = null
    MemberUpdateResponse.prototype.members = $util.emptyArray

    MemberUpdateResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.members != null && message.members.length)
        for (let i = 0; i < message.members.length; ++i)
          $root.etcdserverpb.Member.encode(
            message.members[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MemberUpdateResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MemberUpdateResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.members && message.members.length)) message.members = []
            message.members.push(
              $root.etcdserverpb.Member.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MemberUpdateResponse
  })()

  etcdserverpb.MemberListRequest = (function () {
    const MemberListRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MemberListRequest.prototype.linearizable = false

    MemberListRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.linearizable != null &&
        $Object.hasOwnProperty.call(message, 'linearizable') &&
        message.linearizable !== false
      )
        writer.uint32(8).bool(message.linearizable)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MemberListRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MemberListRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.linearizable = value
            else delete message.linearizable
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MemberListRequest
  })()

  etcdserverpb.MemberListResponse = (function () {
    const MemberListResponse = function (properties) {
      this.members = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MemberListResponse.prototype.header = null
    MemberListResponse.prototype.members = $util.emptyArray

    MemberListResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.members != null && message.members.length)
        for (let i = 0; i < message.members.length; ++i)
          $root.etcdserverpb.Member.encode(
            message.members[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MemberListResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MemberListResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.members && message.members.length)) message.members = []
            message.members.push(
              $root.etcdserverpb.Member.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MemberListResponse
  })()

  etcdserverpb.MemberPromoteRequest = (function () {
    const MemberPromoteRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MemberPromoteRequest.prototype.ID = $util.Long ? $util.Long.fromBits(0, 0, true) : 0

    MemberPromoteRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.ID != null &&
        $Object.hasOwnProperty.call(message, 'ID') &&
        (typeof message.ID === 'object' ? message.ID.low || message.ID.high : message.ID !== 0)
      )
        writer.uint32(8).uint64(message.ID)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MemberPromoteRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MemberPromoteRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ID = value
            else delete message.ID
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MemberPromoteRequest
  })()

  etcdserverpb.MemberPromoteResponse = (function () {
    const MemberPromoteResponse = function (properties) {
      this.members = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MemberPromoteResponse.prototype.header = null
    MemberPromoteResponse.prototype.members = $util.emptyArray

    MemberPromoteResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.members != null && message.members.length)
        for (let i = 0; i < message.members.length; ++i)
          $root.etcdserverpb.Member.encode(
            message.members[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MemberPromoteResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MemberPromoteResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.members && message.members.length)) message.members = []
            message.members.push(
              $root.etcdserverpb.Member.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MemberPromoteResponse
  })()

  etcdserverpb.AlarmRequest = (function () {
    const AlarmRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AlarmRequest.prototype.action = 0
    AlarmRequest.prototype.memberID = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    AlarmRequest.prototype.alarm = 0

    AlarmRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.action != null &&
        $Object.hasOwnProperty.call(message, 'action') &&
        message.action !== 0
      )
        writer.uint32(8).int32(message.action)
      if (
        message.memberID != null &&
        $Object.hasOwnProperty.call(message, 'memberID') &&
        (typeof message.memberID === 'object'
          ? message.memberID.low || message.memberID.high
          : message.memberID !== 0)
      )
        writer.uint32(16).uint64(message.memberID)
      if (
        message.alarm != null &&
        $Object.hasOwnProperty.call(message, 'alarm') &&
        message.alarm !== 0
      )
        writer.uint32(24).int32(message.alarm)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AlarmRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AlarmRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if ((value = reader.int32())) message.action = value
            else delete message.action
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.memberID = value
            else delete message.memberID
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if ((value = reader.int32())) message.alarm = value
            else delete message.alarm
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    AlarmRequest.AlarmAction = (function () {
      const valuesById = $Object.create(null),
        values = $Object.create(valuesById)
      values[(valuesById[0] = 'GET')] = 0
      values[(valuesById[1] = 'ACTIVATE')] = 1
      values[(valuesById[2] = 'DEACTIVATE')] = 2
      return values
    })()

    return AlarmRequest
  })()

  etcdserverpb.AlarmMember = (function () {
    const AlarmMember = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AlarmMember.prototype.memberID = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    AlarmMember.prototype.alarm = 0

    AlarmMember.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.memberID != null &&
        $Object.hasOwnProperty.call(message, 'memberID') &&
        (typeof message.memberID === 'object'
          ? message.memberID.low || message.memberID.high
          : message.memberID !== 0)
      )
        writer.uint32(8).uint64(message.memberID)
      if (
        message.alarm != null &&
        $Object.hasOwnProperty.call(message, 'alarm') &&
        message.alarm !== 0
      )
        writer.uint32(16).int32(message.alarm)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AlarmMember.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AlarmMember()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.memberID = value
            else delete message.memberID
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.int32())) message.alarm = value
            else delete message.alarm
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AlarmMember
  })()

  etcdserverpb.AlarmResponse = (function () {
    const AlarmResponse = function (properties) {
      this.alarms = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AlarmResponse.prototype.header = null
    AlarmResponse.prototype.alarms = $util.emptyArray

    AlarmResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.alarms != null && message.alarms.length)
        for (let i = 0; i < message.alarms.length; ++i)
          $root.etcdserverpb.AlarmMember.encode(
            message.alarms[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AlarmResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AlarmResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.alarms && message.alarms.length)) message.alarms = []
            message.alarms.push(
              $root.etcdserverpb.AlarmMember.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AlarmResponse
  })()

  etcdserverpb.StatusRequest = (function () {
    const StatusRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    StatusRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    StatusRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.StatusRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return StatusRequest
  })()

  etcdserverpb.StatusResponse = (function () {
    const StatusResponse = function (properties) {
      this.errors = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    StatusResponse.prototype.header = null
    StatusResponse.prototype.version = ''
    StatusResponse.prototype.dbSize = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    StatusResponse.prototype.leader = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    StatusResponse.prototype.raftIndex = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    StatusResponse.prototype.raftTerm = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    StatusResponse.prototype.raftAppliedIndex = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    StatusResponse.prototype.errors = $util.emptyArray
    StatusResponse.prototype.dbSizeInUse = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    StatusResponse.prototype.isLearner = false
    StatusResponse.prototype.storageVersion = ''
    StatusResponse.prototype.dbSizeQuota = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    StatusResponse.prototype.downgradeInfo = null

    StatusResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.version != null &&
        $Object.hasOwnProperty.call(message, 'version') &&
        message.version !== ''
      )
        writer.uint32(18).string(message.version)
      if (
        message.dbSize != null &&
        $Object.hasOwnProperty.call(message, 'dbSize') &&
        (typeof message.dbSize === 'object'
          ? message.dbSize.low || message.dbSize.high
          : message.dbSize !== 0)
      )
        writer.uint32(24).int64(message.dbSize)
      if (
        message.leader != null &&
        $Object.hasOwnProperty.call(message, 'leader') &&
        (typeof message.leader === 'object'
          ? message.leader.low || message.leader.high
          : message.leader !== 0)
      )
        writer.uint32(32).uint64(message.leader)
      if (
        message.raftIndex != null &&
        $Object.hasOwnProperty.call(message, 'raftIndex') &&
        (typeof message.raftIndex === 'object'
          ? message.raftIndex.low || message.raftIndex.high
          : message.raftIndex !== 0)
      )
        writer.uint32(40).uint64(message.raftIndex)
      if (
        message.raftTerm != null &&
        $Object.hasOwnProperty.call(message, 'raftTerm') &&
        (typeof message.raftTerm === 'object'
          ? message.raftTerm.low || message.raftTerm.high
          : message.raftTerm !== 0)
      )
        writer.uint32(48).uint64(message.raftTerm)
      if (
        message.raftAppliedIndex != null &&
        $Object.hasOwnProperty.call(message, 'raftAppliedIndex') &&
        (typeof message.raftAppliedIndex === 'object'
          ? message.raftAppliedIndex.low || message.raftAppliedIndex.high
          : message.raftAppliedIndex !== 0)
      )
        writer.uint32(56).uint64(message.raftAppliedIndex)
      if (message.errors != null && message.errors.length)
        for (let i = 0; i < message.errors.length; ++i) writer.uint32(66).string(message.errors[i])
      if (
        message.dbSizeInUse != null &&
        $Object.hasOwnProperty.call(message, 'dbSizeInUse') &&
        (typeof message.dbSizeInUse === 'object'
          ? message.dbSizeInUse.low || message.dbSizeInUse.high
          : message.dbSizeInUse !== 0)
      )
        writer.uint32(72).int64(message.dbSizeInUse)
      if (
        message.isLearner != null &&
        $Object.hasOwnProperty.call(message, 'isLearner') &&
        message.isLearner !== false
      )
        writer.uint32(80).bool(message.isLearner)
      if (
        message.storageVersion != null &&
        $Object.hasOwnProperty.call(message, 'storageVersion') &&
        message.storageVersion !== ''
      )
        writer.uint32(90).string(message.storageVersion)
      if (
        message.dbSizeQuota != null &&
        $Object.hasOwnProperty.call(message, 'dbSizeQuota') &&
        (typeof message.dbSizeQuota === 'object'
          ? message.dbSizeQuota.low || message.dbSizeQuota.high
          : message.dbSizeQuota !== 0)
      )
        writer.uint32(96).int64(message.dbSizeQuota)
      if (message.downgradeInfo != null && $Object.hasOwnProperty.call(message, 'downgradeInfo'))
        $root.etcdserverpb.DowngradeInfo.encode(
          message.downgradeInfo,
          writer.uint32(106).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    StatusResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.StatusResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.version = value
            else delete message.version
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.dbSize = value
            else delete message.dbSize
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.leader = value
            else delete message.leader
            continue
          }
          case 5: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.raftIndex = value
            else delete message.raftIndex
            continue
          }
          case 6: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.raftTerm = value
            else delete message.raftTerm
            continue
          }
          case 7: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.raftAppliedIndex = value
            else delete message.raftAppliedIndex
            continue
          }
          case 8: {
            if (wireType !== 2) break
            if (!(message.errors && message.errors.length)) message.errors = []
            message.errors.push(reader.stringVerify())
            continue
          }
          case 9: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.dbSizeInUse = value
            else delete message.dbSizeInUse
            continue
          }
          case 10: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.isLearner = value
            else delete message.isLearner
            continue
          }
          case 11: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.storageVersion = value
            else delete message.storageVersion
            continue
          }
          case 12: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.dbSizeQuota = value
            else delete message.dbSizeQuota
            continue
          }
          case 13: {
            if (wireType !== 2) break
            message.downgradeInfo = $root.etcdserverpb.DowngradeInfo.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.downgradeInfo,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return StatusResponse
  })()

  etcdserverpb.DowngradeInfo = (function () {
    const DowngradeInfo = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    DowngradeInfo.prototype.enabled = false
    DowngradeInfo.prototype.targetVersion = ''

    DowngradeInfo.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.enabled != null &&
        $Object.hasOwnProperty.call(message, 'enabled') &&
        message.enabled !== false
      )
        writer.uint32(8).bool(message.enabled)
      if (
        message.targetVersion != null &&
        $Object.hasOwnProperty.call(message, 'targetVersion') &&
        message.targetVersion !== ''
      )
        writer.uint32(18).string(message.targetVersion)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    DowngradeInfo.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.DowngradeInfo()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.enabled = value
            else delete message.enabled
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.targetVersion = value
            else delete message.targetVersion
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return DowngradeInfo
  })()

  etcdserverpb.DefragmentRequest = (function () {
    const DefragmentRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    DefragmentRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    DefragmentRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.DefragmentRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return DefragmentRequest
  })()

  etcdserverpb.DefragmentResponse = (function () {
    const DefragmentResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    DefragmentResponse.prototype.header = null

    DefragmentResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    DefragmentResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.DefragmentResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return DefragmentResponse
  })()

  etcdserverpb.HashRequest = (function () {
    const HashRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    HashRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    HashRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.HashRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return HashRequest
  })()

  etcdserverpb.HashResponse = (function () {
    const HashResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    HashResponse.prototype.header = null
    HashResponse.prototype.hash = 0

    HashResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.hash != null &&
        $Object.hasOwnProperty.call(message, 'hash') &&
        message.hash !== 0
      )
        writer.uint32(16).uint32(message.hash)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    HashResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.HashResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.uint32())) message.hash = value
            else delete message.hash
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return HashResponse
  })()

  etcdserverpb.HashKVRequest = (function () {
    const HashKVRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    HashKVRequest.prototype.revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    HashKVRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.revision != null &&
        $Object.hasOwnProperty.call(message, 'revision') &&
        (typeof message.revision === 'object'
          ? message.revision.low || message.revision.high
          : message.revision !== 0)
      )
        writer.uint32(8).int64(message.revision)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    HashKVRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.HashKVRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.revision = value
            else delete message.revision
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return HashKVRequest
  })()

  etcdserverpb.HashKVResponse = (function () {
    const HashKVResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    HashKVResponse.prototype.header = null
    HashKVResponse.prototype.hash = 0
    HashKVResponse.prototype.compact_revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    HashKVResponse.prototype.hash_revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    HashKVResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.hash != null &&
        $Object.hasOwnProperty.call(message, 'hash') &&
        message.hash !== 0
      )
        writer.uint32(16).uint32(message.hash)
      if (
        message.compact_revision != null &&
        $Object.hasOwnProperty.call(message, 'compact_revision') &&
        (typeof message.compact_revision === 'object'
          ? message.compact_revision.low || message.compact_revision.high
          : message.compact_revision !== 0)
      )
        writer.uint32(24).int64(message.compact_revision)
      if (
        message.hash_revision != null &&
        $Object.hasOwnProperty.call(message, 'hash_revision') &&
        (typeof message.hash_revision === 'object'
          ? message.hash_revision.low || message.hash_revision.high
          : message.hash_revision !== 0)
      )
        writer.uint32(32).int64(message.hash_revision)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    HashKVResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.HashKVResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.uint32())) message.hash = value
            else delete message.hash
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.compact_revision = value
            else delete message.compact_revision
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.hash_revision = value
            else delete message.hash_revision
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return HashKVResponse
  })()

  etcdserverpb.SnapshotRequest = (function () {
    const SnapshotRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    SnapshotRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    SnapshotRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.SnapshotRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return SnapshotRequest
  })()

  etcdserverpb.SnapshotResponse = (function () {
    const SnapshotResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    SnapshotResponse.prototype.header = null
    SnapshotResponse.prototype.remaining_bytes = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    SnapshotResponse.prototype.blob = $util.newBuffer([])
    SnapshotResponse.prototype.version = ''

    SnapshotResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.remaining_bytes != null &&
        $Object.hasOwnProperty.call(message, 'remaining_bytes') &&
        (typeof message.remaining_bytes === 'object'
          ? message.remaining_bytes.low || message.remaining_bytes.high
          : message.remaining_bytes !== 0)
      )
        writer.uint32(16).uint64(message.remaining_bytes)
      if (
        message.blob != null &&
        $Object.hasOwnProperty.call(message, 'blob') &&
        message.blob.length
      )
        writer.uint32(26).bytes(message.blob)
      if (
        message.version != null &&
        $Object.hasOwnProperty.call(message, 'version') &&
        message.version !== ''
      )
        writer.uint32(34).string(message.version)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    SnapshotResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.SnapshotResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.remaining_bytes = value
            else delete message.remaining_bytes
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.blob = value
            else delete message.blob
            continue
          }
          case 4: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.version = value
            else delete message.version
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return SnapshotResponse
  })()

  etcdserverpb.MoveLeaderRequest = (function () {
    const MoveLeaderRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MoveLeaderRequest.prototype.targetID = $util.Long ? $util.Long.fromBits(0, 0, true) : 0

    MoveLeaderRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.targetID != null &&
        $Object.hasOwnProperty.call(message, 'targetID') &&
        (typeof message.targetID === 'object'
          ? message.targetID.low || message.targetID.high
          : message.targetID !== 0)
      )
        writer.uint32(8).uint64(message.targetID)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MoveLeaderRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MoveLeaderRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.targetID = value
            else delete message.targetID
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MoveLeaderRequest
  })()

  etcdserverpb.MoveLeaderResponse = (function () {
    const MoveLeaderResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MoveLeaderResponse.prototype.header = null

    MoveLeaderResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MoveLeaderResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.MoveLeaderResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MoveLeaderResponse
  })()

  etcdserverpb.DowngradeRequest = (function () {
    const DowngradeRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    DowngradeRequest.prototype.action = 0
    DowngradeRequest.prototype.version = ''

    DowngradeRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.action != null &&
        $Object.hasOwnProperty.call(message, 'action') &&
        message.action !== 0
      )
        writer.uint32(8).int32(message.action)
      if (
        message.version != null &&
        $Object.hasOwnProperty.call(message, 'version') &&
        message.version !== ''
      )
        writer.uint32(18).string(message.version)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    DowngradeRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.DowngradeRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if ((value = reader.int32())) message.action = value
            else delete message.action
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.version = value
            else delete message.version
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    DowngradeRequest.DowngradeAction = (function () {
      const valuesById = $Object.create(null),
        values = $Object.create(valuesById)
      values[(valuesById[0] = 'VALIDATE')] = 0
      values[(valuesById[1] = 'ENABLE')] = 1
      values[(valuesById[2] = 'CANCEL')] = 2
      return values
    })()

    return DowngradeRequest
  })()

  etcdserverpb.DowngradeResponse = (function () {
    const DowngradeResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    DowngradeResponse.prototype.header = null
    DowngradeResponse.prototype.version = ''

    DowngradeResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.version != null &&
        $Object.hasOwnProperty.call(message, 'version') &&
        message.version !== ''
      )
        writer.uint32(18).string(message.version)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    DowngradeResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.DowngradeResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.version = value
            else delete message.version
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return DowngradeResponse
  })()

  etcdserverpb.DowngradeVersionTestRequest = (function () {
    const DowngradeVersionTestRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    DowngradeVersionTestRequest.prototype.ver = ''

    DowngradeVersionTestRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.ver != null && $Object.hasOwnProperty.call(message, 'ver') && message.ver !== '')
        writer.uint32(10).string(message.ver)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    DowngradeVersionTestRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.DowngradeVersionTestRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.ver = value
            else delete message.ver
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return DowngradeVersionTestRequest
  })()

  etcdserverpb.AuthEnableRequest = (function () {
    const AuthEnableRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthEnableRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthEnableRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthEnableRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthEnableRequest
  })()

  etcdserverpb.AuthDisableRequest = (function () {
    const AuthDisableRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthDisableRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthDisableRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthDisableRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthDisableRequest
  })()

  etcdserverpb.AuthStatusRequest = (function () {
    const AuthStatusRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthStatusRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthStatusRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthStatusRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthStatusRequest
  })()

  etcdserverpb.AuthenticateRequest = (function () {
    const AuthenticateRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthenticateRequest.prototype.name = ''
    AuthenticateRequest.prototype.password = ''

    AuthenticateRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name !== ''
      )
        writer.uint32(10).string(message.name)
      if (
        message.password != null &&
        $Object.hasOwnProperty.call(message, 'password') &&
        message.password !== ''
      )
        writer.uint32(18).string(message.password)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthenticateRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthenticateRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.name = value
            else delete message.name
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.password = value
            else delete message.password
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthenticateRequest
  })()

  etcdserverpb.AuthUserAddRequest = (function () {
    const AuthUserAddRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserAddRequest.prototype.name = ''
    AuthUserAddRequest.prototype.password = ''
    AuthUserAddRequest.prototype.options = null
    AuthUserAddRequest.prototype.hashedPassword = ''

    AuthUserAddRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name !== ''
      )
        writer.uint32(10).string(message.name)
      if (
        message.password != null &&
        $Object.hasOwnProperty.call(message, 'password') &&
        message.password !== ''
      )
        writer.uint32(18).string(message.password)
      if (message.options != null && $Object.hasOwnProperty.call(message, 'options'))
        $root.authpb.UserAddOptions.encode(
          message.options,
          writer.uint32(26).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.hashedPassword != null &&
        $Object.hasOwnProperty.call(message, 'hashedPassword') &&
        message.hashedPassword !== ''
      )
        writer.uint32(34).string(message.hashedPassword)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserAddRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserAddRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.name = value
            else delete message.name
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.password = value
            else delete message.password
            continue
          }
          case 3: {
            if (wireType !== 2) break
            message.options = $root.authpb.UserAddOptions.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.options,
            )
            continue
          }
          case 4: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.hashedPassword = value
            else delete message.hashedPassword
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserAddRequest
  })()

  etcdserverpb.AuthUserGetRequest = (function () {
    const AuthUserGetRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserGetRequest.prototype.name = ''

    AuthUserGetRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name !== ''
      )
        writer.uint32(10).string(message.name)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserGetRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserGetRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.name = value
            else delete message.name
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserGetRequest
  })()

  etcdserverpb.AuthUserDeleteRequest = (function () {
    const AuthUserDeleteRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserDeleteRequest.prototype.name = ''

    AuthUserDeleteRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name !== ''
      )
        writer.uint32(10).string(message.name)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserDeleteRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserDeleteRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.name = value
            else delete message.name
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserDeleteRequest
  })()

  etcdserverpb.AuthUserChangePasswordRequest = (function () {
    const AuthUserChangePasswordRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserChangePasswordRequest.prototype.name = ''
    AuthUserChangePasswordRequest.prototype.password = ''
    AuthUserChangePasswordRequest.prototype.hashedPassword = ''

    AuthUserChangePasswordRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name !== ''
      )
        writer.uint32(10).string(message.name)
      if (
        message.password != null &&
        $Object.hasOwnProperty.call(message, 'password') &&
        message.password !== ''
      )
        writer.uint32(18).string(message.password)
      if (
        message.hashedPassword != null &&
        $Object.hasOwnProperty.call(message, 'hashedPassword') &&
        message.hashedPassword !== ''
      )
        writer.uint32(26).string(message.hashedPassword)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserChangePasswordRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserChangePasswordRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.name = value
            else delete message.name
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.password = value
            else delete message.password
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.hashedPassword = value
            else delete message.hashedPassword
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserChangePasswordRequest
  })()

  etcdserverpb.AuthUserGrantRoleRequest = (function () {
    const AuthUserGrantRoleRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserGrantRoleRequest.prototype.user = ''
    AuthUserGrantRoleRequest.prototype.role = ''

    AuthUserGrantRoleRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.user != null &&
        $Object.hasOwnProperty.call(message, 'user') &&
        message.user !== ''
      )
        writer.uint32(10).string(message.user)
      if (
        message.role != null &&
        $Object.hasOwnProperty.call(message, 'role') &&
        message.role !== ''
      )
        writer.uint32(18).string(message.role)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserGrantRoleRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserGrantRoleRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.user = value
            else delete message.user
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.role = value
            else delete message.role
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserGrantRoleRequest
  })()

  etcdserverpb.AuthUserRevokeRoleRequest = (function () {
    const AuthUserRevokeRoleRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserRevokeRoleRequest.prototype.name = ''
    AuthUserRevokeRoleRequest.prototype.role = ''

    AuthUserRevokeRoleRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name !== ''
      )
        writer.uint32(10).string(message.name)
      if (
        message.role != null &&
        $Object.hasOwnProperty.call(message, 'role') &&
        message.role !== ''
      )
        writer.uint32(18).string(message.role)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserRevokeRoleRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserRevokeRoleRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.name = value
            else delete message.name
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.role = value
            else delete message.role
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserRevokeRoleRequest
  })()

  etcdserverpb.AuthRoleAddRequest = (function () {
    const AuthRoleAddRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleAddRequest.prototype.name = ''

    AuthRoleAddRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name !== ''
      )
        writer.uint32(10).string(message.name)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleAddRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleAddRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.name = value
            else delete message.name
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleAddRequest
  })()

  etcdserverpb.AuthRoleGetRequest = (function () {
    const AuthRoleGetRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleGetRequest.prototype.role = ''

    AuthRoleGetRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.role != null &&
        $Object.hasOwnProperty.call(message, 'role') &&
        message.role !== ''
      )
        writer.uint32(10).string(message.role)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleGetRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleGetRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.role = value
            else delete message.role
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleGetRequest
  })()

  etcdserverpb.AuthUserListRequest = (function () {
    const AuthUserListRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserListRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserListRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserListRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserListRequest
  })()

  etcdserverpb.AuthRoleListRequest = (function () {
    const AuthRoleListRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleListRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleListRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleListRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleListRequest
  })()

  etcdserverpb.AuthRoleDeleteRequest = (function () {
    const AuthRoleDeleteRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleDeleteRequest.prototype.role = ''

    AuthRoleDeleteRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.role != null &&
        $Object.hasOwnProperty.call(message, 'role') &&
        message.role !== ''
      )
        writer.uint32(10).string(message.role)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleDeleteRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleDeleteRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.role = value
            else delete message.role
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleDeleteRequest
  })()

  etcdserverpb.AuthRoleGrantPermissionRequest = (function () {
    const AuthRoleGrantPermissionRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleGrantPermissionRequest.prototype.name = ''
    AuthRoleGrantPermissionRequest.prototype.perm = null

    AuthRoleGrantPermissionRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name !== ''
      )
        writer.uint32(10).string(message.name)
      if (message.perm != null && $Object.hasOwnProperty.call(message, 'perm'))
        $root.authpb.Permission.encode(message.perm, writer.uint32(18).fork(), _depth + 1).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleGrantPermissionRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleGrantPermissionRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.name = value
            else delete message.name
            continue
          }
          case 2: {
            if (wireType !== 2) break
            message.perm = $root.authpb.Permission.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.perm,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleGrantPermissionRequest
  })()

  etcdserverpb.AuthRoleRevokePermissionRequest = (function () {
    const AuthRoleRevokePermissionRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleRevokePermissionRequest.prototype.role = ''
    AuthRoleRevokePermissionRequest.prototype.key = $util.newBuffer([])
    AuthRoleRevokePermissionRequest.prototype.range_end = $util.newBuffer([])

    AuthRoleRevokePermissionRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.role != null &&
        $Object.hasOwnProperty.call(message, 'role') &&
        message.role !== ''
      )
        writer.uint32(10).string(message.role)
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(18).bytes(message.key)
      if (
        message.range_end != null &&
        $Object.hasOwnProperty.call(message, 'range_end') &&
        message.range_end.length
      )
        writer.uint32(26).bytes(message.range_end)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleRevokePermissionRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleRevokePermissionRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.role = value
            else delete message.role
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.range_end = value
            else delete message.range_end
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleRevokePermissionRequest
  })()

  etcdserverpb.AuthEnableResponse = (function () {
    const AuthEnableResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthEnableResponse.prototype.header = null

    AuthEnableResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthEnableResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthEnableResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthEnableResponse
  })()

  etcdserverpb.AuthDisableResponse = (function () {
    const AuthDisableResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthDisableResponse.prototype.header = null

    AuthDisableResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthDisableResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthDisableResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthDisableResponse
  })()

  etcdserverpb.AuthStatusResponse = (function () {
    const AuthStatusResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthStatusResponse.prototype.header = null
    AuthStatusResponse.prototype.enabled = false
    AuthStatusResponse.prototype.authRevision = $util.Long ? $util.Long.fromBits(0, 0, true) : 0

    AuthStatusResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.enabled != null &&
        $Object.hasOwnProperty.call(message, 'enabled') &&
        message.enabled !== false
      )
        writer.uint32(16).bool(message.enabled)
      if (
        message.authRevision != null &&
        $Object.hasOwnProperty.call(message, 'authRevision') &&
        (typeof message.authRevision === 'object'
          ? message.authRevision.low || message.authRevision.high
          : message.authRevision !== 0)
      )
        writer.uint32(24).uint64(message.authRevision)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthStatusResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthStatusResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.enabled = value
            else delete message.enabled
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.authRevision = value
            else delete message.authRevision
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthStatusResponse
  })()

  etcdserverpb.AuthenticateResponse = (function () {
    const AuthenticateResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthenticateResponse.prototype.header = null
    AuthenticateResponse.prototype.token = ''

    AuthenticateResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.token != null &&
        $Object.hasOwnProperty.call(message, 'token') &&
        message.token !== ''
      )
        writer.uint32(18).string(message.token)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthenticateResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthenticateResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.token = value
            else delete message.token
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthenticateResponse
  })()

  etcdserverpb.AuthUserAddResponse = (function () {
    const AuthUserAddResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserAddResponse.prototype.header = null

    AuthUserAddResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserAddResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserAddResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserAddResponse
  })()

  etcdserverpb.AuthUserGetResponse = (function () {
    const AuthUserGetResponse = function (properties) {
      this.roles = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserGetResponse.prototype.header = null
    AuthUserGetResponse.prototype.roles = $util.emptyArray

    AuthUserGetResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.roles != null && message.roles.length)
        for (let i = 0; i < message.roles.length; ++i) writer.uint32(18).string(message.roles[i])
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserGetResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserGetResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.roles && message.roles.length)) message.roles = []
            message.roles.push(reader.stringVerify())
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserGetResponse
  })()

  etcdserverpb.AuthUserDeleteResponse = (function () {
    const AuthUserDeleteResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserDeleteResponse.prototype.header = null

    AuthUserDeleteResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserDeleteResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserDeleteResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserDeleteResponse
  })()

  etcdserverpb.AuthUserChangePasswordResponse = (function () {
    const AuthUserChangePasswordResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserChangePasswordResponse.prototype.header = null

    AuthUserChangePasswordResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserChangePasswordResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserChangePasswordResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserChangePasswordResponse
  })()

  etcdserverpb.AuthUserGrantRoleResponse = (function () {
    const AuthUserGrantRoleResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserGrantRoleResponse.prototype.header = null

    AuthUserGrantRoleResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserGrantRoleResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserGrantRoleResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserGrantRoleResponse
  })()

  etcdserverpb.AuthUserRevokeRoleResponse = (function () {
    const AuthUserRevokeRoleResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserRevokeRoleResponse.prototype.header = null

    AuthUserRevokeRoleResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserRevokeRoleResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserRevokeRoleResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserRevokeRoleResponse
  })()

  etcdserverpb.AuthRoleAddResponse = (function () {
    const AuthRoleAddResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleAddResponse.prototype.header = null

    AuthRoleAddResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleAddResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleAddResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleAddResponse
  })()

  etcdserverpb.AuthRoleGetResponse = (function () {
    const AuthRoleGetResponse = function (properties) {
      this.perm = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleGetResponse.prototype.header = null
    AuthRoleGetResponse.prototype.perm = $util.emptyArray

    AuthRoleGetResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.perm != null && message.perm.length)
        for (let i = 0; i < message.perm.length; ++i)
          $root.authpb.Permission.encode(
            message.perm[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleGetResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleGetResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.perm && message.perm.length)) message.perm = []
            message.perm.push(
              $root.authpb.Permission.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleGetResponse
  })()

  etcdserverpb.AuthRoleListResponse = (function () {
    const AuthRoleListResponse = function (properties) {
      this.roles = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleListResponse.prototype.header = null
    AuthRoleListResponse.prototype.roles = $util.emptyArray

    AuthRoleListResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.roles != null && message.roles.length)
        for (let i = 0; i < message.roles.length; ++i) writer.uint32(18).string(message.roles[i])
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleListResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleListResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.roles && message.roles.length)) message.roles = []
            message.roles.push(reader.stringVerify())
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleListResponse
  })()

  etcdserverpb.AuthUserListResponse = (function () {
    const AuthUserListResponse = function (properties) {
      this.users = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthUserListResponse.prototype.header = null
    AuthUserListResponse.prototype.users = $util.emptyArray

    AuthUserListResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.users != null && message.users.length)
        for (let i = 0; i < message.users.length; ++i) writer.uint32(18).string(message.users[i])
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthUserListResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthUserListResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.users && message.users.length)) message.users = []
            message.users.push(reader.stringVerify())
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthUserListResponse
  })()

  etcdserverpb.AuthRoleDeleteResponse = (function () {
    const AuthRoleDeleteResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleDeleteResponse.prototype.header = null

    AuthRoleDeleteResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleDeleteResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleDeleteResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleDeleteResponse
  })()

  etcdserverpb.AuthRoleGrantPermissionResponse = (function () {
    const AuthRoleGrantPermissionResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleGrantPermissionResponse.prototype.header = null

    AuthRoleGrantPermissionResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleGrantPermissionResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleGrantPermissionResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleGrantPermissionResponse
  })()

  etcdserverpb.AuthRoleRevokePermissionResponse = (function () {
    const AuthRoleRevokePermissionResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    AuthRoleRevokePermissionResponse.prototype.header = null

    AuthRoleRevokePermissionResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    AuthRoleRevokePermissionResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.etcdserverpb.AuthRoleRevokePermissionResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return AuthRoleRevokePermissionResponse
  })()

  return etcdserverpb
})())

export const v3lockpb = ($root.v3lockpb = (() => {
  const v3lockpb = {}

  v3lockpb.LockRequest = (function () {
    const LockRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LockRequest.prototype.name = $util.newBuffer([])
    LockRequest.prototype.lease = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    LockRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name.length
      )
        writer.uint32(10).bytes(message.name)
      if (
        message.lease != null &&
        $Object.hasOwnProperty.call(message, 'lease') &&
        (typeof message.lease === 'object'
          ? message.lease.low || message.lease.high
          : message.lease !== 0)
      )
        writer.uint32(16).int64(message.lease)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LockRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3lockpb.LockRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.name = value
            else delete message.name
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.lease = value
            else delete message.lease
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LockRequest
  })()

  v3lockpb.LockResponse = (function () {
    const LockResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LockResponse.prototype.header = null
    LockResponse.prototype.key = $util.newBuffer([])

    LockResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(18).bytes(message.key)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LockResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3lockpb.LockResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LockResponse
  })()

  v3lockpb.UnlockRequest = (function () {
    const UnlockRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    UnlockRequest.prototype.key = $util.newBuffer([])

    UnlockRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(10).bytes(message.key)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    UnlockRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3lockpb.UnlockRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return UnlockRequest
  })()

  v3lockpb.UnlockResponse = (function () {
    const UnlockResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    UnlockResponse.prototype.header = null

    UnlockResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    UnlockResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3lockpb.UnlockResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return UnlockResponse
  })()

  return v3lockpb
})())

export const v3electionpb = ($root.v3electionpb = (() => {
  const v3electionpb = {}

  v3electionpb.CampaignRequest = (function () {
    const CampaignRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    CampaignRequest.prototype.name = $util.newBuffer([])
    CampaignRequest.prototype.lease = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    CampaignRequest.prototype.value = $util.newBuffer([])

    CampaignRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name.length
      )
        writer.uint32(10).bytes(message.name)
      if (
        message.lease != null &&
        $Object.hasOwnProperty.call(message, 'lease') &&
        (typeof message.lease === 'object'
          ? message.lease.low || message.lease.high
          : message.lease !== 0)
      )
        writer.uint32(16).int64(message.lease)
      if (
        message.value != null &&
        $Object.hasOwnProperty.call(message, 'value') &&
        message.value.length
      )
        writer.uint32(26).bytes(message.value)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    CampaignRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3electionpb.CampaignRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.name = value
            else delete message.name
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.lease = value
            else delete message.lease
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.value = value
            else delete message.value
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return CampaignRequest
  })()

  v3electionpb.CampaignResponse = (function () {
    const CampaignResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    CampaignResponse.prototype.header = null
    CampaignResponse.prototype.leader = null

    CampaignResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.leader != null && $Object.hasOwnProperty.call(message, 'leader'))
        $root.v3electionpb.LeaderKey.encode(
          message.leader,
          writer.uint32(18).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    CampaignResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3electionpb.CampaignResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            message.leader = $root.v3electionpb.LeaderKey.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.leader,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return CampaignResponse
  })()

  v3electionpb.LeaderKey = (function () {
    const LeaderKey = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaderKey.prototype.name = $util.newBuffer([])
    LeaderKey.prototype.key = $util.newBuffer([])
    LeaderKey.prototype.rev = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    LeaderKey.prototype.lease = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    LeaderKey.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name.length
      )
        writer.uint32(10).bytes(message.name)
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(18).bytes(message.key)
      if (
        message.rev != null &&
        $Object.hasOwnProperty.call(message, 'rev') &&
        (typeof message.rev === 'object' ? message.rev.low || message.rev.high : message.rev !== 0)
      )
        writer.uint32(24).int64(message.rev)
      if (
        message.lease != null &&
        $Object.hasOwnProperty.call(message, 'lease') &&
        (typeof message.lease === 'object'
          ? message.lease.low || message.lease.high
          : message.lease !== 0)
      )
        writer.uint32(32).int64(message.lease)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaderKey.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3electionpb.LeaderKey()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.name = value
            else delete message.name
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.rev = value
            else delete message.rev
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.lease = value
            else delete message.lease
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaderKey
  })()

  v3electionpb.LeaderRequest = (function () {
    const LeaderRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaderRequest.prototype.name = $util.newBuffer([])

    LeaderRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.name != null &&
        $Object.hasOwnProperty.call(message, 'name') &&
        message.name.length
      )
        writer.uint32(10).bytes(message.name)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaderRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3electionpb.LeaderRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.name = value
            else delete message.name
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaderRequest
  })()

  v3electionpb.LeaderResponse = (function () {
    const LeaderResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaderResponse.prototype.header = null
    LeaderResponse.prototype.kv = null

    LeaderResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.kv != null && $Object.hasOwnProperty.call(message, 'kv'))
        $root.mvccpb.KeyValue.encode(message.kv, writer.uint32(18).fork(), _depth + 1).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaderResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3electionpb.LeaderResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            message.kv = $root.mvccpb.KeyValue.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.kv,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaderResponse
  })()

  v3electionpb.ResignRequest = (function () {
    const ResignRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ResignRequest.prototype.leader = null

    ResignRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.leader != null && $Object.hasOwnProperty.call(message, 'leader'))
        $root.v3electionpb.LeaderKey.encode(
          message.leader,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ResignRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3electionpb.ResignRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.leader = $root.v3electionpb.LeaderKey.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.leader,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ResignRequest
  })()

  v3electionpb.ResignResponse = (function () {
    const ResignResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ResignResponse.prototype.header = null

    ResignResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ResignResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3electionpb.ResignResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ResignResponse
  })()

  v3electionpb.ProclaimRequest = (function () {
    const ProclaimRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ProclaimRequest.prototype.leader = null
    ProclaimRequest.prototype.value = $util.newBuffer([])

    ProclaimRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.leader != null && $Object.hasOwnProperty.call(message, 'leader'))
        $root.v3electionpb.LeaderKey.encode(
          message.leader,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.value != null &&
        $Object.hasOwnProperty.call(message, 'value') &&
        message.value.length
      )
        writer.uint32(18).bytes(message.value)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ProclaimRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3electionpb.ProclaimRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.leader = $root.v3electionpb.LeaderKey.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.leader,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.value = value
            else delete message.value
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ProclaimRequest
  })()

  v3electionpb.ProclaimResponse = (function () {
    const ProclaimResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ProclaimResponse.prototype.header = null

    ProclaimResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ProclaimResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.v3electionpb.ProclaimResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ProclaimResponse
  })()

  return v3electionpb
})())

export const grpc = ($root.grpc = (() => {
  const grpc = {}

  grpc.health = (function () {
    const health = {}

    health.v1 = (function () {
      const v1 = {}

      v1.HealthCheckRequest = (function () {
        const HealthCheckRequest = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        HealthCheckRequest.prototype.service = ''

        HealthCheckRequest.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.service != null &&
            $Object.hasOwnProperty.call(message, 'service') &&
            message.service !== ''
          )
            writer.uint32(10).string(message.service)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        HealthCheckRequest.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.health.v1.HealthCheckRequest()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.service = value
                else delete message.service
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return HealthCheckRequest
      })()

      v1.HealthCheckResponse = (function () {
        const HealthCheckResponse = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        HealthCheckResponse.prototype.status = 0

        HealthCheckResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.status != null &&
            $Object.hasOwnProperty.call(message, 'status') &&
            message.status !== 0
          )
            writer.uint32(8).int32(message.status)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        HealthCheckResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.health.v1.HealthCheckResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 0) break
                if ((value = reader.int32())) message.status = value
                else delete message.status
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        HealthCheckResponse.ServingStatus = (function () {
          const valuesById = $Object.create(null),
            values = $Object.create(valuesById)
          values[(valuesById[0] = 'UNKNOWN')] = 0
          values[(valuesById[1] = 'SERVING')] = 1
          values[(valuesById[2] = 'NOT_SERVING')] = 2
          values[(valuesById[3] = 'SERVICE_UNKNOWN')] = 3
          return values
        })()

        return HealthCheckResponse
      })()

      return v1
    })()

    return health
  })()

  grpc.reflection = (function () {
    const reflection = {}

    reflection.v1 = (function () {
      const v1 = {}

      v1.ServerReflectionRequest = (function () {
        const ServerReflectionRequest = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ServerReflectionRequest.prototype.host = ''
        ServerReflectionRequest.prototype.file_by_filename = null
        ServerReflectionRequest.prototype.file_containing_symbol = null
        ServerReflectionRequest.prototype.file_containing_extension = null
        ServerReflectionRequest.prototype.all_extension_numbers_of_type = null
        ServerReflectionRequest.prototype.list_services = null

        let $oneOfFields

        $Object.defineProperty(ServerReflectionRequest.prototype, 'message_request', {
          get: $util.oneOfGetter(
            ($oneOfFields = [
              'file_by_filename',
              'file_containing_symbol',
              'file_containing_extension',
              'all_extension_numbers_of_type',
              'list_services',
            ]),
          ),
          set: $util.oneOfSetter($oneOfFields),
        })

        ServerReflectionRequest.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.host != null &&
            $Object.hasOwnProperty.call(message, 'host') &&
            message.host !== ''
          )
            writer.uint32(10).string(message.host)
          if (
            message.file_by_filename != null &&
            $Object.hasOwnProperty.call(message, 'file_by_filename')
          )
            writer.uint32(26).string(message.file_by_filename)
          if (
            message.file_containing_symbol != null &&
            $Object.hasOwnProperty.call(message, 'file_containing_symbol')
          )
            writer.uint32(34).string(message.file_containing_symbol)
          if (
            message.file_containing_extension != null &&
            $Object.hasOwnProperty.call(message, 'file_containing_extension')
          )
            $root.grpc.reflection.v1.ExtensionRequest.encode(
              message.file_containing_extension,
              writer.uint32(42).fork(),
              _depth + 1,
            ).ldelim()
          if (
            message.all_extension_numbers_of_type != null &&
            $Object.hasOwnProperty.call(message, 'all_extension_numbers_of_type')
          )
            writer.uint32(50).string(message.all_extension_numbers_of_type)
          if (
            message.list_services != null &&
            $Object.hasOwnProperty.call(message, 'list_services')
          )
            writer.uint32(58).string(message.list_services)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ServerReflectionRequest.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1.ServerReflectionRequest()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.host = value
                else delete message.host
                continue
              }
              case 3: {
                if (wireType !== 2) break
                message.file_by_filename = reader.stringVerify()
                message.message_request = 'file_by_filename'
                continue
              }
              case 4: {
                if (wireType !== 2) break
                message.file_containing_symbol = reader.stringVerify()
                message.message_request = 'file_containing_symbol'
                continue
              }
              case 5: {
                if (wireType !== 2) break
                message.file_containing_extension =
                  $root.grpc.reflection.v1.ExtensionRequest.decode(
                    reader,
                    reader.size(),
                    $undefined,
                    _depth + 1,
                    message.file_containing_extension,
                  )
                message.message_request = 'file_containing_extension'
                continue
              }
              case 6: {
                if (wireType !== 2) break
                message.all_extension_numbers_of_type = reader.stringVerify()
                message.message_request = 'all_extension_numbers_of_type'
                continue
              }
              case 7: {
                if (wireType !== 2) break
                message.list_services = reader.stringVerify()
                message.message_request = 'list_services'
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ServerReflectionRequest
      })()

      v1.ExtensionRequest = (function () {
        const ExtensionRequest = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ExtensionRequest.prototype.containing_type = ''
        ExtensionRequest.prototype.extension_number = 0

        ExtensionRequest.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.containing_type != null &&
            $Object.hasOwnProperty.call(message, 'containing_type') &&
            message.containing_type !== ''
          )
            writer.uint32(10).string(message.containing_type)
          if (
            message.extension_number != null &&
            $Object.hasOwnProperty.call(message, 'extension_number') &&
            message.extension_number !== 0
          )
            writer.uint32(16).int32(message.extension_number)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ExtensionRequest.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1.ExtensionRequest()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.containing_type = value
                else delete message.containing_type
                continue
              }
              case 2: {
                if (wireType !== 0) break
                if ((value = reader.int32())) message.extension_number = value
                else delete message.extension_number
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ExtensionRequest
      })()

      v1.ServerReflectionResponse = (function () {
        const ServerReflectionResponse = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ServerReflectionResponse.prototype.valid_host = ''
        ServerReflectionResponse.prototype.original_request = null
        ServerReflectionResponse.prototype.file_descriptor_response = null
        ServerReflectionResponse.prototype.all_extension_numbers_response = null
        ServerReflectionResponse.prototype.list_services_response = null
        ServerReflectionResponse.prototype.error_response = null

        let $oneOfFields

        $Object.defineProperty(ServerReflectionResponse.prototype, 'message_response', {
          get: $util.oneOfGetter(
            ($oneOfFields = [
              'file_descriptor_response',
              'all_extension_numbers_response',
              'list_services_response',
              'error_response',
            ]),
          ),
          set: $util.oneOfSetter($oneOfFields),
        })

        ServerReflectionResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.valid_host != null &&
            $Object.hasOwnProperty.call(message, 'valid_host') &&
            message.valid_host !== ''
          )
            writer.uint32(10).string(message.valid_host)
          if (
            message.original_request != null &&
            $Object.hasOwnProperty.call(message, 'original_request')
          )
            $root.grpc.reflection.v1.ServerReflectionRequest.encode(
              message.original_request,
              writer.uint32(18).fork(),
              _depth + 1,
            ).ldelim()
          if (
            message.file_descriptor_response != null &&
            $Object.hasOwnProperty.call(message, 'file_descriptor_response')
          )
            $root.grpc.reflection.v1.FileDescriptorResponse.encode(
              message.file_descriptor_response,
              writer.uint32(34).fork(),
              _depth + 1,
            ).ldelim()
          if (
            message.all_extension_numbers_response != null &&
            $Object.hasOwnProperty.call(message, 'all_extension_numbers_response')
          )
            $root.grpc.reflection.v1.ExtensionNumberResponse.encode(
              message.all_extension_numbers_response,
              writer.uint32(42).fork(),
              _depth + 1,
            ).ldelim()
          if (
            message.list_services_response != null &&
            $Object.hasOwnProperty.call(message, 'list_services_response')
          )
            $root.grpc.reflection.v1.ListServiceResponse.encode(
              message.list_services_response,
              writer.uint32(50).fork(),
              _depth + 1,
            ).ldelim()
          if (
            message.error_response != null &&
            $Object.hasOwnProperty.call(message, 'error_response')
          )
            $root.grpc.reflection.v1.ErrorResponse.encode(
              message.error_response,
              writer.uint32(58).fork(),
              _depth + 1,
            ).ldelim()
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ServerReflectionResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1.ServerReflectionResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.valid_host = value
                else delete message.valid_host
                continue
              }
              case 2: {
                if (wireType !== 2) break
                message.original_request = $root.grpc.reflection.v1.ServerReflectionRequest.decode(
                  reader,
                  reader.size(),
                  $undefined,
                  _depth + 1,
                  message.original_request,
                )
                continue
              }
              case 4: {
                if (wireType !== 2) break
                message.file_descriptor_response =
                  $root.grpc.reflection.v1.FileDescriptorResponse.decode(
                    reader,
                    reader.size(),
                    $undefined,
                    _depth + 1,
                    message.file_descriptor_response,
                  )
                message.message_response = 'file_descriptor_response'
                continue
              }
              case 5: {
                if (wireType !== 2) break
                message.all_extension_numbers_response =
                  $root.grpc.reflection.v1.ExtensionNumberResponse.decode(
                    reader,
                    reader.size(),
                    $undefined,
                    _depth + 1,
                    message.all_extension_numbers_response,
                  )
                message.message_response = 'all_extension_numbers_response'
                continue
              }
              case 6: {
                if (wireType !== 2) break
                message.list_services_response =
                  $root.grpc.reflection.v1.ListServiceResponse.decode(
                    reader,
                    reader.size(),
                    $undefined,
                    _depth + 1,
                    message.list_services_response,
                  )
                message.message_response = 'list_services_response'
                continue
              }
              case 7: {
                if (wireType !== 2) break
                message.error_response = $root.grpc.reflection.v1.ErrorResponse.decode(
                  reader,
                  reader.size(),
                  $undefined,
                  _depth + 1,
                  message.error_response,
                )
                message.message_response = 'error_response'
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ServerReflectionResponse
      })()

      v1.FileDescriptorResponse = (function () {
        const FileDescriptorResponse = function (properties) {
          this.file_descriptor_proto = []
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        FileDescriptorResponse.prototype.file_descriptor_proto = $util.emptyArray

        FileDescriptorResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (message.file_descriptor_proto != null && message.file_descriptor_proto.length)
            for (let i = 0; i < message.file_descriptor_proto.length; ++i)
              writer.uint32(10).bytes(message.file_descriptor_proto[i])
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        FileDescriptorResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1.FileDescriptorResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if (!(message.file_descriptor_proto && message.file_descriptor_proto.length))
                  message.file_descriptor_proto = []
                message.file_descriptor_proto.push(reader.bytes())
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return FileDescriptorResponse
      })()

      v1.ExtensionNumberResponse = (function () {
        const ExtensionNumberResponse = function (properties) {
          this.extension_number = []
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ExtensionNumberResponse.prototype.base_type_name = ''
        ExtensionNumberResponse.prototype.extension_number = $util.emptyArray

        ExtensionNumberResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.base_type_name != null &&
            $Object.hasOwnProperty.call(message, 'base_type_name') &&
            message.base_type_name !== ''
          )
            writer.uint32(10).string(message.base_type_name)
          if (message.extension_number != null && message.extension_number.length)
            writer.uint32(18).int32s(message.extension_number)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ExtensionNumberResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1.ExtensionNumberResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.base_type_name = value
                else delete message.base_type_name
                continue
              }
              case 2: {
                if (wireType === 2) {
                  if (!(message.extension_number && message.extension_number.length))
                    message.extension_number = []
                  reader.int32s(message.extension_number)
                  continue
                }
                if (wireType !== 0) break
                if (!(message.extension_number && message.extension_number.length))
                  message.extension_number = []
                message.extension_number.push(reader.int32())
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ExtensionNumberResponse
      })()

      v1.ListServiceResponse = (function () {
        const ListServiceResponse = function (properties) {
          this.service = []
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ListServiceResponse.prototype.service = $util.emptyArray

        ListServiceResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (message.service != null && message.service.length)
            for (let i = 0; i < message.service.length; ++i)
              $root.grpc.reflection.v1.ServiceResponse.encode(
                message.service[i],
                writer.uint32(10).fork(),
                _depth + 1,
              ).ldelim()
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ListServiceResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1.ListServiceResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if (!(message.service && message.service.length)) message.service = []
                message.service.push(
                  $root.grpc.reflection.v1.ServiceResponse.decode(
                    reader,
                    reader.size(),
                    $undefined,
                    _depth + 1,
                  ),
                )
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ListServiceResponse
      })()

      v1.ServiceResponse = (function () {
        const ServiceResponse = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ServiceResponse.prototype.name = ''

        ServiceResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.name != null &&
            $Object.hasOwnProperty.call(message, 'name') &&
            message.name !== ''
          )
            writer.uint32(10).string(message.name)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ServiceResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1.ServiceResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.name = value
                else delete message.name
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ServiceResponse
      })()

      v1.ErrorResponse = (function () {
        const ErrorResponse = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ErrorResponse.prototype.error_code = 0
        ErrorResponse.prototype.error_message = ''

        ErrorResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.error_code != null &&
            $Object.hasOwnProperty.call(message, 'error_code') &&
            message.error_code !== 0
          )
            writer.uint32(8).int32(message.error_code)
          if (
            message.error_message != null &&
            $Object.hasOwnProperty.call(message, 'error_message') &&
            message.error_message !== ''
          )
            writer.uint32(18).string(message.error_message)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ErrorResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1.ErrorResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 0) break
                if ((value = reader.int32())) message.error_code = value
                else delete message.error_code
                continue
              }
              case 2: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.error_message = value
                else delete message.error_message
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ErrorResponse
      })()

      return v1
    })()

    reflection.v1alpha = (function () {
      const v1alpha = {}

      v1alpha.ServerReflectionRequest = (function () {
        const ServerReflectionRequest = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ServerReflectionRequest.prototype.host = ''
        ServerReflectionRequest.prototype.file_by_filename = null
        ServerReflectionRequest.prototype.file_containing_symbol = null
        ServerReflectionRequest.prototype.file_containing_extension = null
        ServerReflectionRequest.prototype.all_extension_numbers_of_type = null
        ServerReflectionRequest.prototype.list_services = null

        let $oneOfFields

        $Object.defineProperty(ServerReflectionRequest.prototype, 'message_request', {
          get: $util.oneOfGetter(
            ($oneOfFields = [
              'file_by_filename',
              'file_containing_symbol',
              'file_containing_extension',
              'all_extension_numbers_of_type',
              'list_services',
            ]),
          ),
          set: $util.oneOfSetter($oneOfFields),
        })

        ServerReflectionRequest.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.host != null &&
            $Object.hasOwnProperty.call(message, 'host') &&
            message.host !== ''
          )
            writer.uint32(10).string(message.host)
          if (
            message.file_by_filename != null &&
            $Object.hasOwnProperty.call(message, 'file_by_filename')
          )
            writer.uint32(26).string(message.file_by_filename)
          if (
            message.file_containing_symbol != null &&
            $Object.hasOwnProperty.call(message, 'file_containing_symbol')
          )
            writer.uint32(34).string(message.file_containing_symbol)
          if (
            message.file_containing_extension != null &&
            $Object.hasOwnProperty.call(message, 'file_containing_extension')
          )
            $root.grpc.reflection.v1alpha.ExtensionRequest.encode(
              message.file_containing_extension,
              writer.uint32(42).fork(),
              _depth + 1,
            ).ldelim()
          if (
            message.all_extension_numbers_of_type != null &&
            $Object.hasOwnProperty.call(message, 'all_extension_numbers_of_type')
          )
            writer.uint32(50).string(message.all_extension_numbers_of_type)
          if (
            message.list_services != null &&
            $Object.hasOwnProperty.call(message, 'list_services')
          )
            writer.uint32(58).string(message.list_services)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ServerReflectionRequest.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1alpha.ServerReflectionRequest()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.host = value
                else delete message.host
                continue
              }
              case 3: {
                if (wireType !== 2) break
                message.file_by_filename = reader.stringVerify()
                message.message_request = 'file_by_filename'
                continue
              }
              case 4: {
                if (wireType !== 2) break
                message.file_containing_symbol = reader.stringVerify()
                message.message_request = 'file_containing_symbol'
                continue
              }
              case 5: {
                if (wireType !== 2) break
                message.file_containing_extension =
                  $root.grpc.reflection.v1alpha.ExtensionRequest.decode(
                    reader,
                    reader.size(),
                    $undefined,
                    _depth + 1,
                    message.file_containing_extension,
                  )
                message.message_request = 'file_containing_extension'
                continue
              }
              case 6: {
                if (wireType !== 2) break
                message.all_extension_numbers_of_type = reader.stringVerify()
                message.message_request = 'all_extension_numbers_of_type'
                continue
              }
              case 7: {
                if (wireType !== 2) break
                message.list_services = reader.stringVerify()
                message.message_request = 'list_services'
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ServerReflectionRequest
      })()

      v1alpha.ExtensionRequest = (function () {
        const ExtensionRequest = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ExtensionRequest.prototype.containing_type = ''
        ExtensionRequest.prototype.extension_number = 0

        ExtensionRequest.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.containing_type != null &&
            $Object.hasOwnProperty.call(message, 'containing_type') &&
            message.containing_type !== ''
          )
            writer.uint32(10).string(message.containing_type)
          if (
            message.extension_number != null &&
            $Object.hasOwnProperty.call(message, 'extension_number') &&
            message.extension_number !== 0
          )
            writer.uint32(16).int32(message.extension_number)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ExtensionRequest.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1alpha.ExtensionRequest()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.containing_type = value
                else delete message.containing_type
                continue
              }
              case 2: {
                if (wireType !== 0) break
                if ((value = reader.int32())) message.extension_number = value
                else delete message.extension_number
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ExtensionRequest
      })()

      v1alpha.ServerReflectionResponse = (function () {
        const ServerReflectionResponse = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ServerReflectionResponse.prototype.valid_host = ''
        ServerReflectionResponse.prototype.original_request = null
        ServerReflectionResponse.prototype.file_descriptor_response = null
        ServerReflectionResponse.prototype.all_extension_numbers_response = null
        ServerReflectionResponse.prototype.list_services_response = null
        ServerReflectionResponse.prototype.error_response = null

        let $oneOfFields

        $Object.defineProperty(ServerReflectionResponse.prototype, 'message_response', {
          get: $util.oneOfGetter(
            ($oneOfFields = [
              'file_descriptor_response',
              'all_extension_numbers_response',
              'list_services_response',
              'error_response',
            ]),
          ),
          set: $util.oneOfSetter($oneOfFields),
        })

        ServerReflectionResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.valid_host != null &&
            $Object.hasOwnProperty.call(message, 'valid_host') &&
            message.valid_host !== ''
          )
            writer.uint32(10).string(message.valid_host)
          if (
            message.original_request != null &&
            $Object.hasOwnProperty.call(message, 'original_request')
          )
            $root.grpc.reflection.v1alpha.ServerReflectionRequest.encode(
              message.original_request,
              writer.uint32(18).fork(),
              _depth + 1,
            ).ldelim()
          if (
            message.file_descriptor_response != null &&
            $Object.hasOwnProperty.call(message, 'file_descriptor_response')
          )
            $root.grpc.reflection.v1alpha.FileDescriptorResponse.encode(
              message.file_descriptor_response,
              writer.uint32(34).fork(),
              _depth + 1,
            ).ldelim()
          if (
            message.all_extension_numbers_response != null &&
            $Object.hasOwnProperty.call(message, 'all_extension_numbers_response')
          )
            $root.grpc.reflection.v1alpha.ExtensionNumberResponse.encode(
              message.all_extension_numbers_response,
              writer.uint32(42).fork(),
              _depth + 1,
            ).ldelim()
          if (
            message.list_services_response != null &&
            $Object.hasOwnProperty.call(message, 'list_services_response')
          )
            $root.grpc.reflection.v1alpha.ListServiceResponse.encode(
              message.list_services_response,
              writer.uint32(50).fork(),
              _depth + 1,
            ).ldelim()
          if (
            message.error_response != null &&
            $Object.hasOwnProperty.call(message, 'error_response')
          )
            $root.grpc.reflection.v1alpha.ErrorResponse.encode(
              message.error_response,
              writer.uint32(58).fork(),
              _depth + 1,
            ).ldelim()
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ServerReflectionResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1alpha.ServerReflectionResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.valid_host = value
                else delete message.valid_host
                continue
              }
              case 2: {
                if (wireType !== 2) break
                message.original_request =
                  $root.grpc.reflection.v1alpha.ServerReflectionRequest.decode(
                    reader,
                    reader.size(),
                    $undefined,
                    _depth + 1,
                    message.original_request,
                  )
                continue
              }
              case 4: {
                if (wireType !== 2) break
                message.file_descriptor_response =
                  $root.grpc.reflection.v1alpha.FileDescriptorResponse.decode(
                    reader,
                    reader.size(),
                    $undefined,
                    _depth + 1,
                    message.file_descriptor_response,
                  )
                message.message_response = 'file_descriptor_response'
                continue
              }
              case 5: {
                if (wireType !== 2) break
                message.all_extension_numbers_response =
                  $root.grpc.reflection.v1alpha.ExtensionNumberResponse.decode(
                    reader,
                    reader.size(),
                    $undefined,
                    _depth + 1,
                    message.all_extension_numbers_response,
                  )
                message.message_response = 'all_extension_numbers_response'
                continue
              }
              case 6: {
                if (wireType !== 2) break
                message.list_services_response =
                  $root.grpc.reflection.v1alpha.ListServiceResponse.decode(
                    reader,
                    reader.size(),
                    $undefined,
                    _depth + 1,
                    message.list_services_response,
                  )
                message.message_response = 'list_services_response'
                continue
              }
              case 7: {
                if (wireType !== 2) break
                message.error_response = $root.grpc.reflection.v1alpha.ErrorResponse.decode(
                  reader,
                  reader.size(),
                  $undefined,
                  _depth + 1,
                  message.error_response,
                )
                message.message_response = 'error_response'
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ServerReflectionResponse
      })()

      v1alpha.FileDescriptorResponse = (function () {
        const FileDescriptorResponse = function (properties) {
          this.file_descriptor_proto = []
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        FileDescriptorResponse.prototype.file_descriptor_proto = $util.emptyArray

        FileDescriptorResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (message.file_descriptor_proto != null && message.file_descriptor_proto.length)
            for (let i = 0; i < message.file_descriptor_proto.length; ++i)
              writer.uint32(10).bytes(message.file_descriptor_proto[i])
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        FileDescriptorResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1alpha.FileDescriptorResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if (!(message.file_descriptor_proto && message.file_descriptor_proto.length))
                  message.file_descriptor_proto = []
                message.file_descriptor_proto.push(reader.bytes())
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return FileDescriptorResponse
      })()

      v1alpha.ExtensionNumberResponse = (function () {
        const ExtensionNumberResponse = function (properties) {
          this.extension_number = []
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ExtensionNumberResponse.prototype.base_type_name = ''
        ExtensionNumberResponse.prototype.extension_number = $util.emptyArray

        ExtensionNumberResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.base_type_name != null &&
            $Object.hasOwnProperty.call(message, 'base_type_name') &&
            message.base_type_name !== ''
          )
            writer.uint32(10).string(message.base_type_name)
          if (message.extension_number != null && message.extension_number.length)
            writer.uint32(18).int32s(message.extension_number)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ExtensionNumberResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1alpha.ExtensionNumberResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.base_type_name = value
                else delete message.base_type_name
                continue
              }
              case 2: {
                if (wireType === 2) {
                  if (!(message.extension_number && message.extension_number.length))
                    message.extension_number = []
                  reader.int32s(message.extension_number)
                  continue
                }
                if (wireType !== 0) break
                if (!(message.extension_number && message.extension_number.length))
                  message.extension_number = []
                message.extension_number.push(reader.int32())
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ExtensionNumberResponse
      })()

      v1alpha.ListServiceResponse = (function () {
        const ListServiceResponse = function (properties) {
          this.service = []
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ListServiceResponse.prototype.service = $util.emptyArray

        ListServiceResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (message.service != null && message.service.length)
            for (let i = 0; i < message.service.length; ++i)
              $root.grpc.reflection.v1alpha.ServiceResponse.encode(
                message.service[i],
                writer.uint32(10).fork(),
                _depth + 1,
              ).ldelim()
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ListServiceResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1alpha.ListServiceResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if (!(message.service && message.service.length)) message.service = []
                message.service.push(
                  $root.grpc.reflection.v1alpha.ServiceResponse.decode(
                    reader,
                    reader.size(),
                    $undefined,
                    _depth + 1,
                  ),
                )
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ListServiceResponse
      })()

      v1alpha.ServiceResponse = (function () {
        const ServiceResponse = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ServiceResponse.prototype.name = ''

        ServiceResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.name != null &&
            $Object.hasOwnProperty.call(message, 'name') &&
            message.name !== ''
          )
            writer.uint32(10).string(message.name)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ServiceResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1alpha.ServiceResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.name = value
                else delete message.name
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ServiceResponse
      })()

      v1alpha.ErrorResponse = (function () {
        const ErrorResponse = function (properties) {
          if (properties)
            for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
              if (properties[keys[i]] != null && keys[i] !== '__proto__')
                this[keys[i]] = properties[keys[i]]
        }

        ErrorResponse.prototype.error_code = 0
        ErrorResponse.prototype.error_message = ''

        ErrorResponse.encode = function (message, writer, _depth) {
          if (!writer) writer = $Writer.create()
          if (_depth === $undefined) _depth = 0
          if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
          if (
            message.error_code != null &&
            $Object.hasOwnProperty.call(message, 'error_code') &&
            message.error_code !== 0
          )
            writer.uint32(8).int32(message.error_code)
          if (
            message.error_message != null &&
            $Object.hasOwnProperty.call(message, 'error_message') &&
            message.error_message !== ''
          )
            writer.uint32(18).string(message.error_message)
          if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
            for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
          return writer
        }

        ErrorResponse.decode = function (reader, length, _end, _depth, _target) {
          if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
          if (_depth === $undefined) _depth = 0
          if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
          let end, message, value
          if (length === $undefined) end = reader.len
          else {
            end = reader.pos + length
            if (end > reader.len) throw $RangeError('index out of range')
            length = reader.len
            reader.len = end
          }
          message = _target || new $root.grpc.reflection.v1alpha.ErrorResponse()
          while (reader.pos < end) {
            let start = reader.pos
            let tag = reader.tag()
            if (tag === _end) {
              _end = $undefined
              break
            }
            let wireType = tag & 7
            switch ((tag >>>= 3)) {
              case 1: {
                if (wireType !== 0) break
                if ((value = reader.int32())) message.error_code = value
                else delete message.error_code
                continue
              }
              case 2: {
                if (wireType !== 2) break
                if ((value = reader.stringVerify()).length) message.error_message = value
                else delete message.error_message
                continue
              }
            }
            reader.skipType(wireType, _depth, tag)
            if (!reader.discardUnknown) {
              $util.makeProp(message, '$unknowns', false)
              ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
            }
          }
          if (length !== $undefined) {
            if (reader.pos !== end) throw $RangeError('index out of range')
            reader.len = length
          }
          if (_end !== $undefined) throw $Error('missing end group')
          return message
        }

        return ErrorResponse
      })()

      return v1alpha
    })()

    return reflection
  })()

  return grpc
})())

export const coracle = ($root.coracle = (() => {
  const coracle = {}

  coracle.FollowRequest = (function () {
    const FollowRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    FollowRequest.prototype.following = false

    FollowRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.following != null &&
        $Object.hasOwnProperty.call(message, 'following') &&
        message.following !== false
      )
        writer.uint32(8).bool(message.following)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    FollowRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.FollowRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.following = value
            else delete message.following
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return FollowRequest
  })()

  coracle.FollowResponse = (function () {
    const FollowResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    FollowResponse.prototype.header = null

    FollowResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    FollowResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.FollowResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return FollowResponse
  })()

  coracle.MigrationStateRequest = (function () {
    const MigrationStateRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MigrationStateRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MigrationStateRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.MigrationStateRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MigrationStateRequest
  })()

  coracle.MigrationState = (function () {
    const MigrationState = function (properties) {
      this.source_urls = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    MigrationState.prototype.header = null
    MigrationState.prototype.phase = ''
    MigrationState.prototype.epoch = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    MigrationState.prototype.revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    MigrationState.prototype.source = ''
    MigrationState.prototype.source_urls = $util.emptyArray

    MigrationState.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.phase != null &&
        $Object.hasOwnProperty.call(message, 'phase') &&
        message.phase !== ''
      )
        writer.uint32(18).string(message.phase)
      if (
        message.epoch != null &&
        $Object.hasOwnProperty.call(message, 'epoch') &&
        (typeof message.epoch === 'object'
          ? message.epoch.low || message.epoch.high
          : message.epoch !== 0)
      )
        writer.uint32(24).int64(message.epoch)
      if (
        message.revision != null &&
        $Object.hasOwnProperty.call(message, 'revision') &&
        (typeof message.revision === 'object'
          ? message.revision.low || message.revision.high
          : message.revision !== 0)
      )
        writer.uint32(32).int64(message.revision)
      if (
        message.source != null &&
        $Object.hasOwnProperty.call(message, 'source') &&
        message.source !== ''
      )
        writer.uint32(42).string(message.source)
      if (message.source_urls != null && message.source_urls.length)
        for (let i = 0; i < message.source_urls.length; ++i)
          writer.uint32(50).string(message.source_urls[i])
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    MigrationState.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.MigrationState()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.phase = value
            else delete message.phase
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.epoch = value
            else delete message.epoch
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.revision = value
            else delete message.revision
            continue
          }
          case 5: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.source = value
            else delete message.source
            continue
          }
          case 6: {
            if (wireType !== 2) break
            if (!(message.source_urls && message.source_urls.length)) message.source_urls = []
            message.source_urls.push(reader.stringVerify())
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return MigrationState
  })()

  coracle.TransitionRequest = (function () {
    const TransitionRequest = function (properties) {
      this.source_urls = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    TransitionRequest.prototype.phase = ''
    TransitionRequest.prototype.epoch = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    TransitionRequest.prototype.revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    TransitionRequest.prototype.source = ''
    TransitionRequest.prototype.source_urls = $util.emptyArray

    TransitionRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.phase != null &&
        $Object.hasOwnProperty.call(message, 'phase') &&
        message.phase !== ''
      )
        writer.uint32(10).string(message.phase)
      if (
        message.epoch != null &&
        $Object.hasOwnProperty.call(message, 'epoch') &&
        (typeof message.epoch === 'object'
          ? message.epoch.low || message.epoch.high
          : message.epoch !== 0)
      )
        writer.uint32(16).int64(message.epoch)
      if (
        message.revision != null &&
        $Object.hasOwnProperty.call(message, 'revision') &&
        (typeof message.revision === 'object'
          ? message.revision.low || message.revision.high
          : message.revision !== 0)
      )
        writer.uint32(24).int64(message.revision)
      if (
        message.source != null &&
        $Object.hasOwnProperty.call(message, 'source') &&
        message.source !== ''
      )
        writer.uint32(34).string(message.source)
      if (message.source_urls != null && message.source_urls.length)
        for (let i = 0; i < message.source_urls.length; ++i)
          writer.uint32(42).string(message.source_urls[i])
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    TransitionRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.TransitionRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.phase = value
            else delete message.phase
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.epoch = value
            else delete message.epoch
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.revision = value
            else delete message.revision
            continue
          }
          case 4: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.source = value
            else delete message.source
            continue
          }
          case 5: {
            if (wireType !== 2) break
            if (!(message.source_urls && message.source_urls.length)) message.source_urls = []
            message.source_urls.push(reader.stringVerify())
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return TransitionRequest
  })()

  coracle.ReplayRequest = (function () {
    const ReplayRequest = function (properties) {
      this.granted = []
      this.events = []
      this.ended = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ReplayRequest.prototype.granted = $util.emptyArray
    ReplayRequest.prototype.events = $util.emptyArray
    ReplayRequest.prototype.ended = $util.emptyArray
    ReplayRequest.prototype.fragment = false

    ReplayRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.granted != null && message.granted.length)
        for (let i = 0; i < message.granted.length; ++i)
          $root.etcdserverpb.LeaseGrantRequest.encode(
            message.granted[i],
            writer.uint32(10).fork(),
            _depth + 1,
          ).ldelim()
      if (message.events != null && message.events.length)
        for (let i = 0; i < message.events.length; ++i)
          $root.mvccpb.Event.encode(
            message.events[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (message.ended != null && message.ended.length)
        for (let i = 0; i < message.ended.length; ++i)
          $root.etcdserverpb.LeaseRevokeRequest.encode(
            message.ended[i],
            writer.uint32(26).fork(),
            _depth + 1,
          ).ldelim()
      if (
        message.fragment != null &&
        $Object.hasOwnProperty.call(message, 'fragment') &&
        message.fragment !== false
      )
        writer.uint32(32).bool(message.fragment)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ReplayRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.ReplayRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if (!(message.granted && message.granted.length)) message.granted = []
            message.granted.push(
              $root.etcdserverpb.LeaseGrantRequest.decode(
                reader,
                reader.size(),
                $undefined,
                _depth + 1,
              ),
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.events && message.events.length)) message.events = []
            message.events.push(
              $root.mvccpb.Event.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if (!(message.ended && message.ended.length)) message.ended = []
            message.ended.push(
              $root.etcdserverpb.LeaseRevokeRequest.decode(
                reader,
                reader.size(),
                $undefined,
                _depth + 1,
              ),
            )
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.fragment = value
            else delete message.fragment
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ReplayRequest
  })()

  coracle.ReplayResponse = (function () {
    const ReplayResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ReplayResponse.prototype.header = null

    ReplayResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.header != null && $Object.hasOwnProperty.call(message, 'header'))
        $root.etcdserverpb.ResponseHeader.encode(
          message.header,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ReplayResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.ReplayResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.header = $root.etcdserverpb.ResponseHeader.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.header,
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ReplayResponse
  })()

  coracle.LimitsRequest = (function () {
    const LimitsRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LimitsRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LimitsRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.LimitsRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        reader.skipType(tag & 7, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LimitsRequest
  })()

  coracle.LimitsResponse = (function () {
    const LimitsResponse = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LimitsResponse.prototype.max_txn_ops = 0
    LimitsResponse.prototype.max_request_bytes = 0

    LimitsResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.max_txn_ops != null &&
        $Object.hasOwnProperty.call(message, 'max_txn_ops') &&
        message.max_txn_ops !== 0
      )
        writer.uint32(8).uint32(message.max_txn_ops)
      if (
        message.max_request_bytes != null &&
        $Object.hasOwnProperty.call(message, 'max_request_bytes') &&
        message.max_request_bytes !== 0
      )
        writer.uint32(16).uint32(message.max_request_bytes)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LimitsResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.LimitsResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if ((value = reader.uint32())) message.max_txn_ops = value
            else delete message.max_txn_ops
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.uint32())) message.max_request_bytes = value
            else delete message.max_request_bytes
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LimitsResponse
  })()

  coracle.PrefixRequest = (function () {
    const PrefixRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    PrefixRequest.prototype.prefix = $util.newBuffer([])
    PrefixRequest.prototype.limit = 0
    PrefixRequest.prototype.linearizable = false

    PrefixRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.prefix != null &&
        $Object.hasOwnProperty.call(message, 'prefix') &&
        message.prefix.length
      )
        writer.uint32(10).bytes(message.prefix)
      if (
        message.limit != null &&
        $Object.hasOwnProperty.call(message, 'limit') &&
        message.limit !== 0
      )
        writer.uint32(16).uint32(message.limit)
      if (
        message.linearizable != null &&
        $Object.hasOwnProperty.call(message, 'linearizable') &&
        message.linearizable !== false
      )
        writer.uint32(24).bool(message.linearizable)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    PrefixRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.PrefixRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.prefix = value
            else delete message.prefix
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.uint32())) message.limit = value
            else delete message.limit
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.linearizable = value
            else delete message.linearizable
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return PrefixRequest
  })()

  coracle.PrefixUsage = (function () {
    const PrefixUsage = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    PrefixUsage.prototype.key = $util.newBuffer([])
    PrefixUsage.prototype.keys = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    PrefixUsage.prototype.live_bytes = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    PrefixUsage.prototype.history_bytes = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    PrefixUsage.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(10).bytes(message.key)
      if (
        message.keys != null &&
        $Object.hasOwnProperty.call(message, 'keys') &&
        (typeof message.keys === 'object'
          ? message.keys.low || message.keys.high
          : message.keys !== 0)
      )
        writer.uint32(16).int64(message.keys)
      if (
        message.live_bytes != null &&
        $Object.hasOwnProperty.call(message, 'live_bytes') &&
        (typeof message.live_bytes === 'object'
          ? message.live_bytes.low || message.live_bytes.high
          : message.live_bytes !== 0)
      )
        writer.uint32(24).int64(message.live_bytes)
      if (
        message.history_bytes != null &&
        $Object.hasOwnProperty.call(message, 'history_bytes') &&
        (typeof message.history_bytes === 'object'
          ? message.history_bytes.low || message.history_bytes.high
          : message.history_bytes !== 0)
      )
        writer.uint32(32).int64(message.history_bytes)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    PrefixUsage.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.PrefixUsage()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.keys = value
            else delete message.keys
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.live_bytes = value
            else delete message.live_bytes
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.history_bytes = value
            else delete message.history_bytes
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return PrefixUsage
  })()

  coracle.UsageResponse = (function () {
    const UsageResponse = function (properties) {
      this.children = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    UsageResponse.prototype.total = null
    UsageResponse.prototype.children = $util.emptyArray

    UsageResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.total != null && $Object.hasOwnProperty.call(message, 'total'))
        $root.coracle.PrefixUsage.encode(
          message.total,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.children != null && message.children.length)
        for (let i = 0; i < message.children.length; ++i)
          $root.coracle.PrefixUsage.encode(
            message.children[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    UsageResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.UsageResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.total = $root.coracle.PrefixUsage.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.total,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.children && message.children.length)) message.children = []
            message.children.push(
              $root.coracle.PrefixUsage.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return UsageResponse
  })()

  coracle.Deletion = (function () {
    const Deletion = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    Deletion.prototype.revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    Deletion.prototype.keys = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    Deletion.prototype.prefix = $util.newBuffer([])

    Deletion.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.revision != null &&
        $Object.hasOwnProperty.call(message, 'revision') &&
        (typeof message.revision === 'object'
          ? message.revision.low || message.revision.high
          : message.revision !== 0)
      )
        writer.uint32(8).int64(message.revision)
      if (
        message.keys != null &&
        $Object.hasOwnProperty.call(message, 'keys') &&
        (typeof message.keys === 'object'
          ? message.keys.low || message.keys.high
          : message.keys !== 0)
      )
        writer.uint32(16).int64(message.keys)
      if (
        message.prefix != null &&
        $Object.hasOwnProperty.call(message, 'prefix') &&
        message.prefix.length
      )
        writer.uint32(26).bytes(message.prefix)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    Deletion.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.Deletion()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.revision = value
            else delete message.revision
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.keys = value
            else delete message.keys
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.prefix = value
            else delete message.prefix
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return Deletion
  })()

  coracle.DeletionsResponse = (function () {
    const DeletionsResponse = function (properties) {
      this.deletions = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    DeletionsResponse.prototype.deletions = $util.emptyArray

    DeletionsResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.deletions != null && message.deletions.length)
        for (let i = 0; i < message.deletions.length; ++i)
          $root.coracle.Deletion.encode(
            message.deletions[i],
            writer.uint32(10).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    DeletionsResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.DeletionsResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if (!(message.deletions && message.deletions.length)) message.deletions = []
            message.deletions.push(
              $root.coracle.Deletion.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return DeletionsResponse
  })()

  coracle.VersionsRequest = (function () {
    const VersionsRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    VersionsRequest.prototype.key = $util.newBuffer([])
    VersionsRequest.prototype.limit = 0
    VersionsRequest.prototype.revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    VersionsRequest.prototype.linearizable = false

    VersionsRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(10).bytes(message.key)
      if (
        message.limit != null &&
        $Object.hasOwnProperty.call(message, 'limit') &&
        message.limit !== 0
      )
        writer.uint32(16).uint32(message.limit)
      if (
        message.revision != null &&
        $Object.hasOwnProperty.call(message, 'revision') &&
        (typeof message.revision === 'object'
          ? message.revision.low || message.revision.high
          : message.revision !== 0)
      )
        writer.uint32(24).int64(message.revision)
      if (
        message.linearizable != null &&
        $Object.hasOwnProperty.call(message, 'linearizable') &&
        message.linearizable !== false
      )
        writer.uint32(32).bool(message.linearizable)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    VersionsRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.VersionsRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.uint32())) message.limit = value
            else delete message.limit
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.revision = value
            else delete message.revision
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.linearizable = value
            else delete message.linearizable
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return VersionsRequest
  })()

  coracle.KeyVersion = (function () {
    const KeyVersion = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    KeyVersion.prototype.revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    KeyVersion.prototype.is_deletion = false

    KeyVersion.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.revision != null &&
        $Object.hasOwnProperty.call(message, 'revision') &&
        (typeof message.revision === 'object'
          ? message.revision.low || message.revision.high
          : message.revision !== 0)
      )
        writer.uint32(8).int64(message.revision)
      if (
        message.is_deletion != null &&
        $Object.hasOwnProperty.call(message, 'is_deletion') &&
        message.is_deletion !== false
      )
        writer.uint32(16).bool(message.is_deletion)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    KeyVersion.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.KeyVersion()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.revision = value
            else delete message.revision
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if ((value = reader.bool())) message.is_deletion = value
            else delete message.is_deletion
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return KeyVersion
  })()

  coracle.VersionsResponse = (function () {
    const VersionsResponse = function (properties) {
      this.versions = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    VersionsResponse.prototype.versions = $util.emptyArray
    VersionsResponse.prototype.compact_revision = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    VersionsResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.versions != null && message.versions.length)
        for (let i = 0; i < message.versions.length; ++i)
          $root.coracle.KeyVersion.encode(
            message.versions[i],
            writer.uint32(10).fork(),
            _depth + 1,
          ).ldelim()
      if (
        message.compact_revision != null &&
        $Object.hasOwnProperty.call(message, 'compact_revision') &&
        (typeof message.compact_revision === 'object'
          ? message.compact_revision.low || message.compact_revision.high
          : message.compact_revision !== 0)
      )
        writer.uint32(16).int64(message.compact_revision)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    VersionsResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.VersionsResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if (!(message.versions && message.versions.length)) message.versions = []
            message.versions.push(
              $root.coracle.KeyVersion.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.compact_revision = value
            else delete message.compact_revision
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return VersionsResponse
  })()

  coracle.InspectMemberRequest = (function () {
    const InspectMemberRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    InspectMemberRequest.prototype.member_id = $util.Long ? $util.Long.fromBits(0, 0, true) : 0

    InspectMemberRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.member_id != null &&
        $Object.hasOwnProperty.call(message, 'member_id') &&
        (typeof message.member_id === 'object'
          ? message.member_id.low || message.member_id.high
          : message.member_id !== 0)
      )
        writer.uint32(8).uint64(message.member_id)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    InspectMemberRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.InspectMemberRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.member_id = value
            else delete message.member_id
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return InspectMemberRequest
  })()

  coracle.LeaderChange = (function () {
    const LeaderChange = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LeaderChange.prototype.leader = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    LeaderChange.prototype.term = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    LeaderChange.prototype.age_ms = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    LeaderChange.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.leader != null &&
        $Object.hasOwnProperty.call(message, 'leader') &&
        (typeof message.leader === 'object'
          ? message.leader.low || message.leader.high
          : message.leader !== 0)
      )
        writer.uint32(8).uint64(message.leader)
      if (
        message.term != null &&
        $Object.hasOwnProperty.call(message, 'term') &&
        (typeof message.term === 'object'
          ? message.term.low || message.term.high
          : message.term !== 0)
      )
        writer.uint32(16).uint64(message.term)
      if (
        message.age_ms != null &&
        $Object.hasOwnProperty.call(message, 'age_ms') &&
        (typeof message.age_ms === 'object'
          ? message.age_ms.low || message.age_ms.high
          : message.age_ms !== 0)
      )
        writer.uint32(24).int64(message.age_ms)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LeaderChange.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.LeaderChange()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.leader = value
            else delete message.leader
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.term = value
            else delete message.term
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.age_ms = value
            else delete message.age_ms
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LeaderChange
  })()

  coracle.Silence = (function () {
    const Silence = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    Silence.prototype.member_id = $util.Long ? $util.Long.fromBits(0, 0, true) : 0
    Silence.prototype.ms = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    Silence.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.member_id != null &&
        $Object.hasOwnProperty.call(message, 'member_id') &&
        (typeof message.member_id === 'object'
          ? message.member_id.low || message.member_id.high
          : message.member_id !== 0)
      )
        writer.uint32(8).uint64(message.member_id)
      if (
        message.ms != null &&
        $Object.hasOwnProperty.call(message, 'ms') &&
        (typeof message.ms === 'object' ? message.ms.low || message.ms.high : message.ms !== 0)
      )
        writer.uint32(16).int64(message.ms)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    Silence.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.Silence()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.uint64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.member_id = value
            else delete message.member_id
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.ms = value
            else delete message.ms
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return Silence
  })()

  coracle.ReportResponse = (function () {
    const ReportResponse = function (properties) {
      this.members = []
      this.leader_changes = []
      this.silences = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ReportResponse.prototype.status = null
    ReportResponse.prototype.members = $util.emptyArray
    ReportResponse.prototype.version = ''
    ReportResponse.prototype.fsync_micros = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    ReportResponse.prototype.leader_changes = $util.emptyArray
    ReportResponse.prototype.silences = $util.emptyArray
    ReportResponse.prototype.leader_priority = null

    let $oneOfFields

    $Object.defineProperty(ReportResponse.prototype, 'priority', {
      get: $util.oneOfGetter(($oneOfFields = ['leader_priority'])),
      set: $util.oneOfSetter($oneOfFields),
    })

    ReportResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.status != null && $Object.hasOwnProperty.call(message, 'status'))
        $root.etcdserverpb.StatusResponse.encode(
          message.status,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.members != null && message.members.length)
        for (let i = 0; i < message.members.length; ++i)
          $root.etcdserverpb.Member.encode(
            message.members[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (
        message.version != null &&
        $Object.hasOwnProperty.call(message, 'version') &&
        message.version !== ''
      )
        writer.uint32(26).string(message.version)
      if (
        message.fsync_micros != null &&
        $Object.hasOwnProperty.call(message, 'fsync_micros') &&
        (typeof message.fsync_micros === 'object'
          ? message.fsync_micros.low || message.fsync_micros.high
          : message.fsync_micros !== 0)
      )
        writer.uint32(32).int64(message.fsync_micros)
      if (message.leader_changes != null && message.leader_changes.length)
        for (let i = 0; i < message.leader_changes.length; ++i)
          $root.coracle.LeaderChange.encode(
            message.leader_changes[i],
            writer.uint32(42).fork(),
            _depth + 1,
          ).ldelim()
      if (message.silences != null && message.silences.length)
        for (let i = 0; i < message.silences.length; ++i)
          $root.coracle.Silence.encode(
            message.silences[i],
            writer.uint32(50).fork(),
            _depth + 1,
          ).ldelim()
      if (
        message.leader_priority != null &&
        $Object.hasOwnProperty.call(message, 'leader_priority')
      )
        writer.uint32(56).int64(message.leader_priority)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ReportResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.ReportResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.status = $root.etcdserverpb.StatusResponse.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.status,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.members && message.members.length)) message.members = []
            message.members.push(
              $root.etcdserverpb.Member.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.version = value
            else delete message.version
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.fsync_micros = value
            else delete message.fsync_micros
            continue
          }
          case 5: {
            if (wireType !== 2) break
            if (!(message.leader_changes && message.leader_changes.length))
              message.leader_changes = []
            message.leader_changes.push(
              $root.coracle.LeaderChange.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
          case 6: {
            if (wireType !== 2) break
            if (!(message.silences && message.silences.length)) message.silences = []
            message.silences.push(
              $root.coracle.Silence.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
          case 7: {
            if (wireType !== 0) break
            message.leader_priority = reader.int64()
            message.priority = 'leader_priority'
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ReportResponse
  })()

  coracle.RequestSummary = (function () {
    const RequestSummary = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    RequestSummary.prototype.count = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    RequestSummary.prototype.median_micros = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    RequestSummary.prototype.p99_micros = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    RequestSummary.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.count != null &&
        $Object.hasOwnProperty.call(message, 'count') &&
        (typeof message.count === 'object'
          ? message.count.low || message.count.high
          : message.count !== 0)
      )
        writer.uint32(8).int64(message.count)
      if (
        message.median_micros != null &&
        $Object.hasOwnProperty.call(message, 'median_micros') &&
        (typeof message.median_micros === 'object'
          ? message.median_micros.low || message.median_micros.high
          : message.median_micros !== 0)
      )
        writer.uint32(16).int64(message.median_micros)
      if (
        message.p99_micros != null &&
        $Object.hasOwnProperty.call(message, 'p99_micros') &&
        (typeof message.p99_micros === 'object'
          ? message.p99_micros.low || message.p99_micros.high
          : message.p99_micros !== 0)
      )
        writer.uint32(24).int64(message.p99_micros)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    RequestSummary.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.RequestSummary()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.count = value
            else delete message.count
            continue
          }
          case 2: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.median_micros = value
            else delete message.median_micros
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.p99_micros = value
            else delete message.p99_micros
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return RequestSummary
  })()

  coracle.ActivityInterval = (function () {
    const ActivityInterval = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ActivityInterval.prototype.reads = null
    ActivityInterval.prototype.writes = null
    ActivityInterval.prototype.failures = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    ActivityInterval.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (message.reads != null && $Object.hasOwnProperty.call(message, 'reads'))
        $root.coracle.RequestSummary.encode(
          message.reads,
          writer.uint32(10).fork(),
          _depth + 1,
        ).ldelim()
      if (message.writes != null && $Object.hasOwnProperty.call(message, 'writes'))
        $root.coracle.RequestSummary.encode(
          message.writes,
          writer.uint32(18).fork(),
          _depth + 1,
        ).ldelim()
      if (
        message.failures != null &&
        $Object.hasOwnProperty.call(message, 'failures') &&
        (typeof message.failures === 'object'
          ? message.failures.low || message.failures.high
          : message.failures !== 0)
      )
        writer.uint32(24).int64(message.failures)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ActivityInterval.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.ActivityInterval()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            message.reads = $root.coracle.RequestSummary.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.reads,
            )
            continue
          }
          case 2: {
            if (wireType !== 2) break
            message.writes = $root.coracle.RequestSummary.decode(
              reader,
              reader.size(),
              $undefined,
              _depth + 1,
              message.writes,
            )
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.failures = value
            else delete message.failures
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ActivityInterval
  })()

  coracle.ClientLoad = (function () {
    const ClientLoad = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ClientLoad.prototype.client = ''
    ClientLoad.prototype.prefix = $util.newBuffer([])
    ClientLoad.prototype.reads = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    ClientLoad.prototype.writes = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    ClientLoad.prototype.written_bytes = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    ClientLoad.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.client != null &&
        $Object.hasOwnProperty.call(message, 'client') &&
        message.client !== ''
      )
        writer.uint32(10).string(message.client)
      if (
        message.prefix != null &&
        $Object.hasOwnProperty.call(message, 'prefix') &&
        message.prefix.length
      )
        writer.uint32(18).bytes(message.prefix)
      if (
        message.reads != null &&
        $Object.hasOwnProperty.call(message, 'reads') &&
        (typeof message.reads === 'object'
          ? message.reads.low || message.reads.high
          : message.reads !== 0)
      )
        writer.uint32(24).int64(message.reads)
      if (
        message.writes != null &&
        $Object.hasOwnProperty.call(message, 'writes') &&
        (typeof message.writes === 'object'
          ? message.writes.low || message.writes.high
          : message.writes !== 0)
      )
        writer.uint32(32).int64(message.writes)
      if (
        message.written_bytes != null &&
        $Object.hasOwnProperty.call(message, 'written_bytes') &&
        (typeof message.written_bytes === 'object'
          ? message.written_bytes.low || message.written_bytes.high
          : message.written_bytes !== 0)
      )
        writer.uint32(40).int64(message.written_bytes)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ClientLoad.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.ClientLoad()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.client = value
            else delete message.client
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.prefix = value
            else delete message.prefix
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.reads = value
            else delete message.reads
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.writes = value
            else delete message.writes
            continue
          }
          case 5: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.written_bytes = value
            else delete message.written_bytes
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ClientLoad
  })()

  coracle.SlowRequest = (function () {
    const SlowRequest = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    SlowRequest.prototype.client = ''
    SlowRequest.prototype.method = ''
    SlowRequest.prototype.key = $util.newBuffer([])
    SlowRequest.prototype.micros = $util.Long ? $util.Long.fromBits(0, 0, false) : 0
    SlowRequest.prototype.age_ms = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    SlowRequest.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.client != null &&
        $Object.hasOwnProperty.call(message, 'client') &&
        message.client !== ''
      )
        writer.uint32(10).string(message.client)
      if (
        message.method != null &&
        $Object.hasOwnProperty.call(message, 'method') &&
        message.method !== ''
      )
        writer.uint32(18).string(message.method)
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(26).bytes(message.key)
      if (
        message.micros != null &&
        $Object.hasOwnProperty.call(message, 'micros') &&
        (typeof message.micros === 'object'
          ? message.micros.low || message.micros.high
          : message.micros !== 0)
      )
        writer.uint32(32).int64(message.micros)
      if (
        message.age_ms != null &&
        $Object.hasOwnProperty.call(message, 'age_ms') &&
        (typeof message.age_ms === 'object'
          ? message.age_ms.low || message.age_ms.high
          : message.age_ms !== 0)
      )
        writer.uint32(40).int64(message.age_ms)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    SlowRequest.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.SlowRequest()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.client = value
            else delete message.client
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.method = value
            else delete message.method
            continue
          }
          case 3: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 4: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.micros = value
            else delete message.micros
            continue
          }
          case 5: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.age_ms = value
            else delete message.age_ms
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return SlowRequest
  })()

  coracle.LaggingWatcher = (function () {
    const LaggingWatcher = function (properties) {
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    LaggingWatcher.prototype.client = ''
    LaggingWatcher.prototype.key = $util.newBuffer([])
    LaggingWatcher.prototype.revisions = $util.Long ? $util.Long.fromBits(0, 0, false) : 0

    LaggingWatcher.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.client != null &&
        $Object.hasOwnProperty.call(message, 'client') &&
        message.client !== ''
      )
        writer.uint32(10).string(message.client)
      if (message.key != null && $Object.hasOwnProperty.call(message, 'key') && message.key.length)
        writer.uint32(18).bytes(message.key)
      if (
        message.revisions != null &&
        $Object.hasOwnProperty.call(message, 'revisions') &&
        (typeof message.revisions === 'object'
          ? message.revisions.low || message.revisions.high
          : message.revisions !== 0)
      )
        writer.uint32(24).int64(message.revisions)
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    LaggingWatcher.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.LaggingWatcher()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 2) break
            if ((value = reader.stringVerify()).length) message.client = value
            else delete message.client
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if ((value = reader.bytes()).length) message.key = value
            else delete message.key
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if (
              typeof (value = reader.int64()) === 'object' ? value.low || value.high : value !== 0
            )
              message.revisions = value
            else delete message.revisions
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return LaggingWatcher
  })()

  coracle.ActivityResponse = (function () {
    const ActivityResponse = function (properties) {
      this.intervals = []
      this.loads = []
      this.slow_requests = []
      this.lagging_watchers = []
      if (properties)
        for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
          if (properties[keys[i]] != null && keys[i] !== '__proto__')
            this[keys[i]] = properties[keys[i]]
    }

    ActivityResponse.prototype.interval_ms = 0
    ActivityResponse.prototype.intervals = $util.emptyArray
    ActivityResponse.prototype.window_ms = 0
    ActivityResponse.prototype.loads = $util.emptyArray
    ActivityResponse.prototype.slow_requests = $util.emptyArray
    ActivityResponse.prototype.lagging_watchers = $util.emptyArray

    ActivityResponse.encode = function (message, writer, _depth) {
      if (!writer) writer = $Writer.create()
      if (_depth === $undefined) _depth = 0
      if (_depth > $util.recursionLimit) throw $Error('max depth exceeded')
      if (
        message.interval_ms != null &&
        $Object.hasOwnProperty.call(message, 'interval_ms') &&
        message.interval_ms !== 0
      )
        writer.uint32(8).uint32(message.interval_ms)
      if (message.intervals != null && message.intervals.length)
        for (let i = 0; i < message.intervals.length; ++i)
          $root.coracle.ActivityInterval.encode(
            message.intervals[i],
            writer.uint32(18).fork(),
            _depth + 1,
          ).ldelim()
      if (
        message.window_ms != null &&
        $Object.hasOwnProperty.call(message, 'window_ms') &&
        message.window_ms !== 0
      )
        writer.uint32(24).uint32(message.window_ms)
      if (message.loads != null && message.loads.length)
        for (let i = 0; i < message.loads.length; ++i)
          $root.coracle.ClientLoad.encode(
            message.loads[i],
            writer.uint32(34).fork(),
            _depth + 1,
          ).ldelim()
      if (message.slow_requests != null && message.slow_requests.length)
        for (let i = 0; i < message.slow_requests.length; ++i)
          $root.coracle.SlowRequest.encode(
            message.slow_requests[i],
            writer.uint32(42).fork(),
            _depth + 1,
          ).ldelim()
      if (message.lagging_watchers != null && message.lagging_watchers.length)
        for (let i = 0; i < message.lagging_watchers.length; ++i)
          $root.coracle.LaggingWatcher.encode(
            message.lagging_watchers[i],
            writer.uint32(50).fork(),
            _depth + 1,
          ).ldelim()
      if (message.$unknowns != null && $Object.hasOwnProperty.call(message, '$unknowns'))
        for (let i = 0; i < message.$unknowns.length; ++i) writer.raw(message.$unknowns[i])
      return writer
    }

    ActivityResponse.decode = function (reader, length, _end, _depth, _target) {
      if (!(reader instanceof $Reader)) reader = $Reader.create(reader)
      if (_depth === $undefined) _depth = 0
      if (_depth > $Reader.recursionLimit) throw $Error('max depth exceeded')
      let end, message, value
      if (length === $undefined) end = reader.len
      else {
        end = reader.pos + length
        if (end > reader.len) throw $RangeError('index out of range')
        length = reader.len
        reader.len = end
      }
      message = _target || new $root.coracle.ActivityResponse()
      while (reader.pos < end) {
        let start = reader.pos
        let tag = reader.tag()
        if (tag === _end) {
          _end = $undefined
          break
        }
        let wireType = tag & 7
        switch ((tag >>>= 3)) {
          case 1: {
            if (wireType !== 0) break
            if ((value = reader.uint32())) message.interval_ms = value
            else delete message.interval_ms
            continue
          }
          case 2: {
            if (wireType !== 2) break
            if (!(message.intervals && message.intervals.length)) message.intervals = []
            message.intervals.push(
              $root.coracle.ActivityInterval.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
          case 3: {
            if (wireType !== 0) break
            if ((value = reader.uint32())) message.window_ms = value
            else delete message.window_ms
            continue
          }
          case 4: {
            if (wireType !== 2) break
            if (!(message.loads && message.loads.length)) message.loads = []
            message.loads.push(
              $root.coracle.ClientLoad.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
          case 5: {
            if (wireType !== 2) break
            if (!(message.slow_requests && message.slow_requests.length)) message.slow_requests = []
            message.slow_requests.push(
              $root.coracle.SlowRequest.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
          case 6: {
            if (wireType !== 2) break
            if (!(message.lagging_watchers && message.lagging_watchers.length))
              message.lagging_watchers = []
            message.lagging_watchers.push(
              $root.coracle.LaggingWatcher.decode(reader, reader.size(), $undefined, _depth + 1),
            )
            continue
          }
        }
        reader.skipType(wireType, _depth, tag)
        if (!reader.discardUnknown) {
          $util.makeProp(message, '$unknowns', false)
          ;(message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos))
        }
      }
      if (length !== $undefined) {
        if (reader.pos !== end) throw $RangeError('index out of range')
        reader.len = length
      }
      if (_end !== $undefined) throw $Error('missing end group')
      return message
    }

    return ActivityResponse
  })()

  return coracle
})())

export { $root as default }

export const codecs = {
  'mvccpb.KeyValue': mvccpb.KeyValue,
  'mvccpb.Event': mvccpb.Event,
  'authpb.UserAddOptions': authpb.UserAddOptions,
  'authpb.User': authpb.User,
  'authpb.Permission': authpb.Permission,
  'authpb.Role': authpb.Role,
  'leasepb.Lease': leasepb.Lease,
  'etcdserverpb.ResponseHeader': etcdserverpb.ResponseHeader,
  'etcdserverpb.RangeRequest': etcdserverpb.RangeRequest,
  'etcdserverpb.RangeResponse': etcdserverpb.RangeResponse,
  'etcdserverpb.RangeStreamResponse': etcdserverpb.RangeStreamResponse,
  'etcdserverpb.PutRequest': etcdserverpb.PutRequest,
  'etcdserverpb.PutResponse': etcdserverpb.PutResponse,
  'etcdserverpb.DeleteRangeRequest': etcdserverpb.DeleteRangeRequest,
  'etcdserverpb.DeleteRangeResponse': etcdserverpb.DeleteRangeResponse,
  'etcdserverpb.RequestOp': etcdserverpb.RequestOp,
  'etcdserverpb.ResponseOp': etcdserverpb.ResponseOp,
  'etcdserverpb.Compare': etcdserverpb.Compare,
  'etcdserverpb.TxnRequest': etcdserverpb.TxnRequest,
  'etcdserverpb.TxnResponse': etcdserverpb.TxnResponse,
  'etcdserverpb.CompactionRequest': etcdserverpb.CompactionRequest,
  'etcdserverpb.CompactionResponse': etcdserverpb.CompactionResponse,
  'etcdserverpb.WatchRequest': etcdserverpb.WatchRequest,
  'etcdserverpb.WatchCreateRequest': etcdserverpb.WatchCreateRequest,
  'etcdserverpb.WatchCancelRequest': etcdserverpb.WatchCancelRequest,
  'etcdserverpb.WatchProgressRequest': etcdserverpb.WatchProgressRequest,
  'etcdserverpb.WatchResponse': etcdserverpb.WatchResponse,
  'etcdserverpb.LeaseGrantRequest': etcdserverpb.LeaseGrantRequest,
  'etcdserverpb.LeaseGrantResponse': etcdserverpb.LeaseGrantResponse,
  'etcdserverpb.LeaseRevokeRequest': etcdserverpb.LeaseRevokeRequest,
  'etcdserverpb.LeaseRevokeResponse': etcdserverpb.LeaseRevokeResponse,
  'etcdserverpb.LeaseKeepAliveRequest': etcdserverpb.LeaseKeepAliveRequest,
  'etcdserverpb.LeaseKeepAliveResponse': etcdserverpb.LeaseKeepAliveResponse,
  'etcdserverpb.LeaseTimeToLiveRequest': etcdserverpb.LeaseTimeToLiveRequest,
  'etcdserverpb.LeaseTimeToLiveResponse': etcdserverpb.LeaseTimeToLiveResponse,
  'etcdserverpb.LeaseLeasesRequest': etcdserverpb.LeaseLeasesRequest,
  'etcdserverpb.LeaseStatus': etcdserverpb.LeaseStatus,
  'etcdserverpb.LeaseLeasesResponse': etcdserverpb.LeaseLeasesResponse,
  'etcdserverpb.LeaseCheckpoint': etcdserverpb.LeaseCheckpoint,
  'etcdserverpb.LeaseCheckpointRequest': etcdserverpb.LeaseCheckpointRequest,
  'etcdserverpb.LeaseCheckpointResponse': etcdserverpb.LeaseCheckpointResponse,
  'etcdserverpb.Member': etcdserverpb.Member,
  'etcdserverpb.MemberAddRequest': etcdserverpb.MemberAddRequest,
  'etcdserverpb.MemberAddResponse': etcdserverpb.MemberAddResponse,
  'etcdserverpb.MemberRemoveRequest': etcdserverpb.MemberRemoveRequest,
  'etcdserverpb.MemberRemoveResponse': etcdserverpb.MemberRemoveResponse,
  'etcdserverpb.MemberUpdateRequest': etcdserverpb.MemberUpdateRequest,
  'etcdserverpb.MemberUpdateResponse': etcdserverpb.MemberUpdateResponse,
  'etcdserverpb.MemberListRequest': etcdserverpb.MemberListRequest,
  'etcdserverpb.MemberListResponse': etcdserverpb.MemberListResponse,
  'etcdserverpb.MemberPromoteRequest': etcdserverpb.MemberPromoteRequest,
  'etcdserverpb.MemberPromoteResponse': etcdserverpb.MemberPromoteResponse,
  'etcdserverpb.AlarmRequest': etcdserverpb.AlarmRequest,
  'etcdserverpb.AlarmMember': etcdserverpb.AlarmMember,
  'etcdserverpb.AlarmResponse': etcdserverpb.AlarmResponse,
  'etcdserverpb.StatusRequest': etcdserverpb.StatusRequest,
  'etcdserverpb.StatusResponse': etcdserverpb.StatusResponse,
  'etcdserverpb.DowngradeInfo': etcdserverpb.DowngradeInfo,
  'etcdserverpb.DefragmentRequest': etcdserverpb.DefragmentRequest,
  'etcdserverpb.DefragmentResponse': etcdserverpb.DefragmentResponse,
  'etcdserverpb.HashRequest': etcdserverpb.HashRequest,
  'etcdserverpb.HashResponse': etcdserverpb.HashResponse,
  'etcdserverpb.HashKVRequest': etcdserverpb.HashKVRequest,
  'etcdserverpb.HashKVResponse': etcdserverpb.HashKVResponse,
  'etcdserverpb.SnapshotRequest': etcdserverpb.SnapshotRequest,
  'etcdserverpb.SnapshotResponse': etcdserverpb.SnapshotResponse,
  'etcdserverpb.MoveLeaderRequest': etcdserverpb.MoveLeaderRequest,
  'etcdserverpb.MoveLeaderResponse': etcdserverpb.MoveLeaderResponse,
  'etcdserverpb.DowngradeRequest': etcdserverpb.DowngradeRequest,
  'etcdserverpb.DowngradeResponse': etcdserverpb.DowngradeResponse,
  'etcdserverpb.DowngradeVersionTestRequest': etcdserverpb.DowngradeVersionTestRequest,
  'etcdserverpb.AuthEnableRequest': etcdserverpb.AuthEnableRequest,
  'etcdserverpb.AuthDisableRequest': etcdserverpb.AuthDisableRequest,
  'etcdserverpb.AuthStatusRequest': etcdserverpb.AuthStatusRequest,
  'etcdserverpb.AuthenticateRequest': etcdserverpb.AuthenticateRequest,
  'etcdserverpb.AuthUserAddRequest': etcdserverpb.AuthUserAddRequest,
  'etcdserverpb.AuthUserGetRequest': etcdserverpb.AuthUserGetRequest,
  'etcdserverpb.AuthUserDeleteRequest': etcdserverpb.AuthUserDeleteRequest,
  'etcdserverpb.AuthUserChangePasswordRequest': etcdserverpb.AuthUserChangePasswordRequest,
  'etcdserverpb.AuthUserGrantRoleRequest': etcdserverpb.AuthUserGrantRoleRequest,
  'etcdserverpb.AuthUserRevokeRoleRequest': etcdserverpb.AuthUserRevokeRoleRequest,
  'etcdserverpb.AuthRoleAddRequest': etcdserverpb.AuthRoleAddRequest,
  'etcdserverpb.AuthRoleGetRequest': etcdserverpb.AuthRoleGetRequest,
  'etcdserverpb.AuthUserListRequest': etcdserverpb.AuthUserListRequest,
  'etcdserverpb.AuthRoleListRequest': etcdserverpb.AuthRoleListRequest,
  'etcdserverpb.AuthRoleDeleteRequest': etcdserverpb.AuthRoleDeleteRequest,
  'etcdserverpb.AuthRoleGrantPermissionRequest': etcdserverpb.AuthRoleGrantPermissionRequest,
  'etcdserverpb.AuthRoleRevokePermissionRequest': etcdserverpb.AuthRoleRevokePermissionRequest,
  'etcdserverpb.AuthEnableResponse': etcdserverpb.AuthEnableResponse,
  'etcdserverpb.AuthDisableResponse': etcdserverpb.AuthDisableResponse,
  'etcdserverpb.AuthStatusResponse': etcdserverpb.AuthStatusResponse,
  'etcdserverpb.AuthenticateResponse': etcdserverpb.AuthenticateResponse,
  'etcdserverpb.AuthUserAddResponse': etcdserverpb.AuthUserAddResponse,
  'etcdserverpb.AuthUserGetResponse': etcdserverpb.AuthUserGetResponse,
  'etcdserverpb.AuthUserDeleteResponse': etcdserverpb.AuthUserDeleteResponse,
  'etcdserverpb.AuthUserChangePasswordResponse': etcdserverpb.AuthUserChangePasswordResponse,
  'etcdserverpb.AuthUserGrantRoleResponse': etcdserverpb.AuthUserGrantRoleResponse,
  'etcdserverpb.AuthUserRevokeRoleResponse': etcdserverpb.AuthUserRevokeRoleResponse,
  'etcdserverpb.AuthRoleAddResponse': etcdserverpb.AuthRoleAddResponse,
  'etcdserverpb.AuthRoleGetResponse': etcdserverpb.AuthRoleGetResponse,
  'etcdserverpb.AuthRoleListResponse': etcdserverpb.AuthRoleListResponse,
  'etcdserverpb.AuthUserListResponse': etcdserverpb.AuthUserListResponse,
  'etcdserverpb.AuthRoleDeleteResponse': etcdserverpb.AuthRoleDeleteResponse,
  'etcdserverpb.AuthRoleGrantPermissionResponse': etcdserverpb.AuthRoleGrantPermissionResponse,
  'etcdserverpb.AuthRoleRevokePermissionResponse': etcdserverpb.AuthRoleRevokePermissionResponse,
  'v3lockpb.LockRequest': v3lockpb.LockRequest,
  'v3lockpb.LockResponse': v3lockpb.LockResponse,
  'v3lockpb.UnlockRequest': v3lockpb.UnlockRequest,
  'v3lockpb.UnlockResponse': v3lockpb.UnlockResponse,
  'v3electionpb.CampaignRequest': v3electionpb.CampaignRequest,
  'v3electionpb.CampaignResponse': v3electionpb.CampaignResponse,
  'v3electionpb.LeaderKey': v3electionpb.LeaderKey,
  'v3electionpb.LeaderRequest': v3electionpb.LeaderRequest,
  'v3electionpb.LeaderResponse': v3electionpb.LeaderResponse,
  'v3electionpb.ResignRequest': v3electionpb.ResignRequest,
  'v3electionpb.ResignResponse': v3electionpb.ResignResponse,
  'v3electionpb.ProclaimRequest': v3electionpb.ProclaimRequest,
  'v3electionpb.ProclaimResponse': v3electionpb.ProclaimResponse,
  'grpc.health.v1.HealthCheckRequest': grpc.health.v1.HealthCheckRequest,
  'grpc.health.v1.HealthCheckResponse': grpc.health.v1.HealthCheckResponse,
  'grpc.reflection.v1.ServerReflectionRequest': grpc.reflection.v1.ServerReflectionRequest,
  'grpc.reflection.v1.ExtensionRequest': grpc.reflection.v1.ExtensionRequest,
  'grpc.reflection.v1.ServerReflectionResponse': grpc.reflection.v1.ServerReflectionResponse,
  'grpc.reflection.v1.FileDescriptorResponse': grpc.reflection.v1.FileDescriptorResponse,
  'grpc.reflection.v1.ExtensionNumberResponse': grpc.reflection.v1.ExtensionNumberResponse,
  'grpc.reflection.v1.ListServiceResponse': grpc.reflection.v1.ListServiceResponse,
  'grpc.reflection.v1.ServiceResponse': grpc.reflection.v1.ServiceResponse,
  'grpc.reflection.v1.ErrorResponse': grpc.reflection.v1.ErrorResponse,
  'grpc.reflection.v1alpha.ServerReflectionRequest':
    grpc.reflection.v1alpha.ServerReflectionRequest,
  'grpc.reflection.v1alpha.ExtensionRequest': grpc.reflection.v1alpha.ExtensionRequest,
  'grpc.reflection.v1alpha.ServerReflectionResponse':
    grpc.reflection.v1alpha.ServerReflectionResponse,
  'grpc.reflection.v1alpha.FileDescriptorResponse': grpc.reflection.v1alpha.FileDescriptorResponse,
  'grpc.reflection.v1alpha.ExtensionNumberResponse':
    grpc.reflection.v1alpha.ExtensionNumberResponse,
  'grpc.reflection.v1alpha.ListServiceResponse': grpc.reflection.v1alpha.ListServiceResponse,
  'grpc.reflection.v1alpha.ServiceResponse': grpc.reflection.v1alpha.ServiceResponse,
  'grpc.reflection.v1alpha.ErrorResponse': grpc.reflection.v1alpha.ErrorResponse,
  'coracle.FollowRequest': coracle.FollowRequest,
  'coracle.FollowResponse': coracle.FollowResponse,
  'coracle.MigrationStateRequest': coracle.MigrationStateRequest,
  'coracle.MigrationState': coracle.MigrationState,
  'coracle.TransitionRequest': coracle.TransitionRequest,
  'coracle.ReplayRequest': coracle.ReplayRequest,
  'coracle.ReplayResponse': coracle.ReplayResponse,
  'coracle.LimitsRequest': coracle.LimitsRequest,
  'coracle.LimitsResponse': coracle.LimitsResponse,
  'coracle.PrefixRequest': coracle.PrefixRequest,
  'coracle.PrefixUsage': coracle.PrefixUsage,
  'coracle.UsageResponse': coracle.UsageResponse,
  'coracle.Deletion': coracle.Deletion,
  'coracle.DeletionsResponse': coracle.DeletionsResponse,
  'coracle.VersionsRequest': coracle.VersionsRequest,
  'coracle.KeyVersion': coracle.KeyVersion,
  'coracle.VersionsResponse': coracle.VersionsResponse,
  'coracle.InspectMemberRequest': coracle.InspectMemberRequest,
  'coracle.LeaderChange': coracle.LeaderChange,
  'coracle.Silence': coracle.Silence,
  'coracle.ReportResponse': coracle.ReportResponse,
  'coracle.RequestSummary': coracle.RequestSummary,
  'coracle.ActivityInterval': coracle.ActivityInterval,
  'coracle.ClientLoad': coracle.ClientLoad,
  'coracle.SlowRequest': coracle.SlowRequest,
  'coracle.LaggingWatcher': coracle.LaggingWatcher,
  'coracle.ActivityResponse': coracle.ActivityResponse,
}
