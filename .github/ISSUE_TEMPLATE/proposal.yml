name: Proposal
description: Something is missing, or could be better.
labels: [enhancement]
body:
  - type: textarea
    id: problem
    attributes:
      label: What are you trying to do?
      description: Describe the task, and how you get by today.
    validations:
      required: true
  - type: textarea
    id: proposal
    attributes:
      label: What would help?
      description: An example of the call, the flag or the command. If etcd has it, name it.
