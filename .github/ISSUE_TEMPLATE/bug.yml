name: Bug
description: Something fails, or does not do what the manual says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Do not report a vulnerability here. SECURITY.md says how to report it privately.
  - type: textarea
    id: what
    attributes:
      label: What happened, and what did you expect?
      description: If etcd behaves differently, say which version, and what it does.
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: How can it be reproduced?
      description: Commands or a short program. For a simulation or a chaos run, the line with its seed.
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions
      description: Of Coracle (or its commit), of Node, and of the operating system.
    validations:
      required: true
  - type: textarea
    id: logs
    attributes:
      label: Flags and logs
      description: For a cluster, add the output of `coracle status`. Remove passwords, tokens and private keys.
      render: text
