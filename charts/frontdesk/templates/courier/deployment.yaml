{{- include "frontdesk.deployment" (list $ "courier") }}
