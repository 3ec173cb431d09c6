// The calls that are not live, and the check of a webhook's requests.

package frontdesk

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"

	"frontdesk.example/frontdesk/frontdeskv1"
)

const (
	defaultCallTimeout = 2 * time.Minute
	// An older request may be one that somebody has recorded.
	maxWebhookAge = 5 * time.Minute
)

// API is a gRPC connection for the generated clients of the package frontdeskv1, such as
// [frontdeskv1.NewQueueStatusServiceClient]. It adds the key to each call, and returns a rejection
// as an [*Error], which [status.Code] can read too.
//
// A call without a deadline gets one of 2 minutes. After [ErrRateLimited], the API waits and repeats
// the call if the deadline allows it. It repeats no other failure, because the call may have been
// carried out. A stream gets neither a deadline nor a repetition.
//
// A wrong key gets [ErrBadCredentials], and a key without the call's scope gets [ErrPermissionDenied].
type API struct {
	// The caller must release the channel.
	prepareCall func(context.Context) (context.Context, *channel, error)
	close       func() error
	hasKey      bool
}

var _ grpc.ClientConnInterface = (*API)(nil)

const operatorKeyPrefix = "fdo_"

// NewAPI returns an API that calls with this API key or operator's key. The address is that of
// Frontdesk, such as https://chat.example. It connects at the first call.
//
// It returns [ErrInvalidAddress], or [ErrBadCredentials] for a malformed key.
func NewAPI(address, apiKey string, options ...Option) (*API, error) {
	settings := settings{}.with(options)
	if settings.identity != nil || settings.storage != nil || settings.handleUnsent != nil {
		return nil, misplacedOptionError("WithIdentity, WithStorage or WithUnsentHandler", "NewAPI")
	}
	waiting := grpc.WithDefaultCallOptions(grpc.WaitForReady(settings.waitsForReady))
	endpoint, err := parseEndpoint(address, append([]grpc.DialOption{waiting}, settings.dialOptions...))
	if err != nil {
		return nil, err
	}
	prefix := apiKeyPrefix
	if strings.HasPrefix(apiKey, operatorKeyPrefix) {
		prefix = operatorKeyPrefix
	}
	if err := checkKey(apiKey, prefix, apiKeyAdvice); err != nil {
		return nil, err
	}
	shared, err := endpoint.openChannel()
	if err != nil {
		return nil, err
	}

	var isClosed atomic.Bool
	prepareCall := func(ctx context.Context) (context.Context, *channel, error) {
		if isClosed.Load() {
			return nil, nil, ErrClosed
		}
		return withBearer(ctx, apiKey), shared.retain(), nil
	}
	closeChannel := sync.OnceValue(func() error {
		isClosed.Store(true)
		return shared.Close()
	})
	return &API{prepareCall: prepareCall, close: closeChannel, hasKey: true}, nil
}

// Close ends the connection and its running calls. Later calls return [ErrClosed].
func (api *API) Close() error {
	return api.close()
}

// Invoke implements [grpc.ClientConnInterface]. Only generated code needs to call it.
func (api *API) Invoke(ctx context.Context, method string, request, reply any, options ...grpc.CallOption) error {
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, defaultCallTimeout)
		defer cancel()
	}
	deadline, _ := ctx.Deadline()

	for failures := 0; ; failures++ {
		authorized, over, err := api.prepareCall(ctx)
		if err != nil {
			return err
		}
		err = api.convertError(over.Invoke(authorized, method, request, reply, options...), over)
		over.release()

		rejection, ok := asRejection(err)
		if !ok || !errors.Is(rejection, ErrRateLimited) {
			return err
		}
		pause, mayRetry := retryPause(rejection, failures)
		if !mayRetry || pause > time.Until(deadline) {
			return err
		}
		if !sleep(ctx, pause) {
			return fmt.Errorf("%w, after: %w", ctx.Err(), err)
		}
	}
}

// NewStream implements [grpc.ClientConnInterface]. Only generated code needs to call it. As with
// any gRPC stream, read it to its end or cancel its context.
func (api *API) NewStream(ctx context.Context, description *grpc.StreamDesc, method string, options ...grpc.CallOption) (grpc.ClientStream, error) {
	authorized, over, err := api.prepareCall(ctx)
	if err != nil {
		return nil, err
	}

	// grpc-go cancels the context of a stream when that has ended.
	stream, err := over.NewStream(authorized, description, method, options...)
	if err != nil {
		over.release()
		return nil, api.convertError(err, over)
	}
	context.AfterFunc(stream.Context(), over.release)
	return &apiStream{ClientStream: stream, api: api, over: over}, nil
}

func (api *API) convertError(err error, over *channel) error {
	converted := fromStatus(err, over.address)
	switch {
	case api.hasKey && errors.Is(converted, ErrUnauthenticated):
		return fmt.Errorf("%w (%s): %w", ErrBadCredentials, apiKeyAdvice, converted)
	case status.Code(err) == codes.DeadlineExceeded:
		return fmt.Errorf("%w: %w", context.DeadlineExceeded, converted)
	case status.Code(err) == codes.Canceled:
		return fmt.Errorf("%w: %w", context.Canceled, converted)
	default:
		return converted
	}
}

type apiStream struct {
	grpc.ClientStream
	api  *API
	over *channel
}

func (s *apiStream) RecvMsg(message any) error {
	return s.api.convertError(s.ClientStream.RecvMsg(message), s.over)
}

// VerifyWebhook checks the signature of a webhook's request, and returns its content. The body must
// be the bytes as they arrived. A repeated request has the same header "Webhook-Id".
//
// It returns [ErrInvalidWebhook] if the secret has not signed the request, or if the request's time
// is more than 5 minutes from that of this machine. It returns [ErrBadCredentials] if the secret is
// not "whsec_" followed by Base64.
func VerifyWebhook(secret string, header http.Header, body []byte) (*frontdeskv1.WebhookPayload, error) {
	encodedKey, hasPrefix := strings.CutPrefix(secret, "whsec_")
	key, err := base64.StdEncoding.DecodeString(encodedKey)
	if !hasPrefix || err != nil || len(key) == 0 {
		return nil, fmt.Errorf("%w: a webhook's secret is whsec_ followed by Base64", ErrBadCredentials)
	}

	timestamp := header.Get("Webhook-Timestamp")
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "%s.%s.%s", header.Get("Webhook-Id"), timestamp, body)
	expected := []byte("v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	isExpected := func(signature string) bool { return hmac.Equal([]byte(signature), expected) }
	if !slices.ContainsFunc(strings.Fields(header.Get("Webhook-Signature")), isExpected) {
		return nil, fmt.Errorf("%w: this secret has not signed it", ErrInvalidWebhook)
	}

	seconds, err := strconv.ParseInt(timestamp, 10, 64)
	if err != nil || time.Since(time.Unix(seconds, 0)).Abs() > maxWebhookAge {
		return nil, fmt.Errorf("%w: its time is more than 5 minutes off; check this machine's clock", ErrInvalidWebhook)
	}

	payload := &frontdeskv1.WebhookPayload{}
	if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(body, payload); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalidWebhook, err)
	}
	return payload, nil
}
