{{- include "frontdesk.deployment" (list $ "assistant") }}
